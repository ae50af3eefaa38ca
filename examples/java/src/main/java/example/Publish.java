package example;

import com.google.protobuf.ByteString;
import io.weir.v1.PublishRequest;
import io.weir.v1.Record;
import io.weir.v1.RecordsGrpc;
import java.util.Arrays;

/** Stores each value once, in order. Arguments: ADDRESS TOPIC KEY VALUE... */
public final class Publish {
  public static void main(String[] args) throws Exception {
    var channel = Connection.open(args[0]);
    var stub = RecordsGrpc.newBlockingV2Stub(channel);
    var topic = args[1];
    var key = ByteString.copyFromUtf8(args[2]);
    // A call without records returns the first token, and each later call returns the next one.
    var token = stub.publish(PublishRequest.newBuilder().setTopic(topic).build()).getProducerToken();
    for (var value : Arrays.copyOfRange(args, 3, args.length)) {
      var record = Record.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value));
      var request = PublishRequest.newBuilder().setTopic(topic).addRecords(record).setProducerToken(token);
      var response = stub.publish(request.build());
      token = response.getProducerToken();
      var position = response.getPositions(0);
      System.out.println(position.getPartition() + " " + position.getOffset() + " " + value);
    }
    channel.shutdown();
  }
}
