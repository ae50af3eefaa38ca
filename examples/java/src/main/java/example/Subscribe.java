package example;

import io.weir.v1.RecordsGrpc;
import io.weir.v1.SubscribeOpen;
import io.weir.v1.SubscribeRequest;

/** Consumes in a group, and reconnects after a failure. Arguments: ADDRESS GROUP TOPIC */
public final class Subscribe {
  public static void main(String[] args) throws Exception {
    var stub = RecordsGrpc.newBlockingV2Stub(Connection.open(args[0]));
    var open = SubscribeOpen.newBuilder().setGroup(args[1]).addTopics(args[2]);
    Connection.keepOpen(() -> {
      var stream = stub.subscribe();
      stream.write(SubscribeRequest.newBuilder().setOpen(open).build());
      for (var response = stream.read(); response != null; response = stream.read()) {
        if (response.hasNotice()) System.err.println("notice: " + response.getNotice().getMessage());
        for (var record : response.getRecordsList()) {
          var value = record.getValue().toStringUtf8();
          System.out.println(response.getPartition() + " " + record.getOffset() + " " + value);
        }
        stream.write(SubscribeRequest.newBuilder().setAck(response.getNumber()).build());
      }
    });
  }
}
