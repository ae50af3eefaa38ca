package example;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.weir.v1.PublishRequest;
import io.weir.v1.Record;
import io.weir.v1.RecordsGrpc;
import java.util.Arrays;

/** Stores each value once, in order. Arguments: ADDRESS TOPIC KEY VALUE... */
public final class Publish {
  static void main(String[] args) throws Exception {
    var channel = Connection.open(args[0]);
    // The service config sets the deadline, and repeats a request after a temporary failure.
    var stub = RecordsGrpc.newBlockingV2Stub(channel);
    var key = ByteString.copyFromUtf8(args[2]);
    // A call without records returns the first token, and each later call returns the next one.
    var response = stub.publish(PublishRequest.newBuilder().setTopic(args[1]).build());
    var abandoned = 0;
    for (var value : Arrays.copyOfRange(args, 3, args.length)) {
      var record = Record.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value));
      var request = PublishRequest.newBuilder().setTopic(args[1]).setProducerToken(response.getProducerToken());
      try {
        response = stub.publish(request.addRecords(record).build());
        var position = response.getPositions(0);
        System.out.println(position.getPartition() + " " + position.getOffset() + " " + value);
      } catch (StatusException error) {
        System.err.println("abandoning " + value + ", which may be stored: " + error.getMessage());
        abandoned++;
        // Renewing the call's token keeps its record from being stored after a later one. A new token would not.
        response = stub.publish(request.clearRecords().build());
      }
    }
    channel.shutdown();
    if (abandoned > 0) throw new IllegalStateException("abandoned " + abandoned + " of the values");
  }
}
