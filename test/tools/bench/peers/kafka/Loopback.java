// Measures how fast this machine can serve cached data over loopback TCP without any protocol. This is written in Java
// because Node.js has no sendfile, and a broker that uses sendfile can be faster than a loop that copies.

import static java.nio.file.StandardOpenOption.*;

import java.net.*;
import java.nio.ByteBuffer;
import java.nio.channels.*;
import java.nio.file.Path;

class Loopback {
  static final int CHUNK_BYTES = 1024 * 1024, FILE_BYTES = 4 * CHUNK_BYTES;
  /** 0 leaves the size to the kernel. A small buffer can be faster, because its data stays in the CPU cache. */
  static final int[] SEND_BUFFER_BYTES = {0, 64 * 1024, 128 * 1024};

  /** Returns the combined bytes per second of the connections, with the best send buffer. `path` is a temporary file. */
  static double measure(Path path, int connections, double seconds) throws Exception {
    try (var file = FileChannel.open(path, CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE)) {
      // One large write lets the page cache use large folios, which are cheaper to send.
      Load.expect("written bytes", file.write(ByteBuffer.allocate(FILE_BYTES)), FILE_BYTES);
      double best = 0;
      for (int bufferBytes : SEND_BUFFER_BYTES) {
        best = Math.max(best, transfer(file, connections, bufferBytes, seconds / SEND_BUFFER_BYTES.length));
      }
      return best;
    }
  }

  static double transfer(FileChannel file, int connections, int bufferBytes, double seconds) throws Exception {
    try (var server = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
      long began = System.nanoTime();
      double bytes = Client.together(2 * connections, (index, warm) -> {
        if (index < connections) return receive(server.getLocalAddress());
        try (var socket = server.accept().setOption(StandardSocketOptions.TCP_NODELAY, true)) {
          if (bufferBytes > 0) socket.setOption(StandardSocketOptions.SO_SNDBUF, bufferBytes);
          for (long sent = 0; System.nanoTime() - began < seconds * 1e9;) {
            sent += file.transferTo(sent % FILE_BYTES, FILE_BYTES, socket);
          }
        }
        return 0;
      });
      return bytes / ((System.nanoTime() - began) / 1e9);
    }
  }

  static long receive(SocketAddress address) throws Exception {
    var buffer = ByteBuffer.allocateDirect(CHUNK_BYTES);
    long bytes = 0;
    try (var socket = SocketChannel.open(address)) {
      while (socket.read(buffer.clear()) >= 0) bytes += buffer.position();
    }
    return bytes;
  }
}
