package example;

import io.weir.v1.AdminGrpc;
import io.weir.v1.CreateTopicsRequest;
import io.weir.v1.NewTopic;
import java.util.concurrent.TimeUnit;

/** Creates a topic unless it exists. Arguments: ADDRESS TOPIC */
public final class CreateTopic {
  static void main(String[] args) throws Exception {
    var channel = Connection.open(args[0]);
    var admin = AdminGrpc.newBlockingV2Stub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
    var topic = NewTopic.newBuilder().setName(args[1]).setPartitions(6);
    var status = admin.createTopics(CreateTopicsRequest.newBuilder().addTopics(topic).build()).getTopics(0).getStatus();
    if (status.getCode() != 0 && !status.getName().equals("TOPIC_ALREADY_EXISTS")) {
      throw new IllegalStateException(status.getName() + ": " + status.getMessage());
    }
    System.out.println("topic " + topic.getName() + " exists");
    channel.shutdown();
  }
}
