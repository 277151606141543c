package kq.kafkatests;

import java.io.*;
import java.net.*;

/**
 * Gives a principal to clients that do not authenticate. Some tests do that with a Java plug-in that maps each listener to a
 * user. This proxy authenticates each connection as that user, and then copies the bytes unchanged.
 */
final class LoginProxy implements Closeable {
  private final ServerSocket server;

  private interface Job {
    void run() throws IOException;
  }

  LoginProxy(int port, int brokerPort, String user) throws IOException {
    server = new ServerSocket(port, 100, InetAddress.getLoopbackAddress());
    inBackground(() -> {
      while (true) {
        var client = server.accept();
        inBackground(() -> relay(client, brokerPort, user));
      }
    });
  }

  private static void relay(Socket client, int brokerPort, String user) throws IOException {
    try (client; var broker = new Connection(brokerPort, user).socket) {
      client.setTcpNoDelay(true);
      broker.setSoTimeout(0);
      inBackground(() -> {
        try (broker) {
          client.getInputStream().transferTo(broker.getOutputStream());
        }
      });
      broker.getInputStream().transferTo(client.getOutputStream());
    }
  }

  private static void inBackground(Job job) {
    var thread = new Thread(() -> {
      try {
        job.run();
      } catch (IOException closed) {
        // The other side sees its own socket close.
      }
    }, "login-proxy");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
