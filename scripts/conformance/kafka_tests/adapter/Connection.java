package kq.kafkatests;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.requests.*;

/** A blocking connection to one broker. Unlike an Admin client, it has no thread that a test could report as a leak. */
final class Connection implements Closeable {
  /** The password of every user that the adapter adds. */
  static final String PASSWORD = "adapter-secret";

  final Socket socket;

  /** Authenticates with SASL/PLAIN, unless the user is null. */
  Connection(int port, String user) throws IOException {
    socket = new Socket("localhost", port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(30_000);
    if (user == null) return;
    try {
      send(new SaslHandshakeRequestData().setMechanism("PLAIN"));
      SaslAuthenticateResponseData response = send(new SaslAuthenticateRequestData().setAuthBytes(("\0" + user + "\0" + PASSWORD).getBytes(UTF_8)));
      if (response.errorCode() != 0) throw new IOException(response.errorMessage());
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Sends a request in its latest stable version, and returns the response. */
  @SuppressWarnings("unchecked")
  <T extends ApiMessage> T send(ApiMessage request) throws IOException {
    var api = ApiKeys.forId(request.apiKey());
    var header = new RequestHeader(api, api.latestVersion(false), "adapter", 1);
    var bytes = RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
    socket.getOutputStream().write(ByteBuffer.allocate(4 + bytes.remaining()).putInt(bytes.remaining()).put(bytes).array());
    var in = new DataInputStream(socket.getInputStream());
    return (T) AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header).data();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
