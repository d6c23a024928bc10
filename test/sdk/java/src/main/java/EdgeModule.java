import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.microsoft.azure.sdk.iot.device.IotHubClientProtocol;
import com.microsoft.azure.sdk.iot.device.IotHubMessageResult;
import com.microsoft.azure.sdk.iot.device.Message;
import com.microsoft.azure.sdk.iot.device.ModuleClient;
import com.microsoft.azure.sdk.iot.device.edge.DirectMethodRequest;
import com.microsoft.azure.sdk.iot.device.hsm.UnixDomainSocketChannel;
import com.microsoft.azure.sdk.iot.device.twin.DirectMethodResponse;
import com.microsoft.azure.sdk.iot.device.twin.TwinCollection;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * A module on Azure's unmodified Java SDK, configured by its environment. It does what
 * edge/module.js does. The argument names the protocol.
 */
public final class EdgeModule {
  private EdgeModule() {}

  /** The SDK leaves the workload socket to the application. This one needs Java 16 to run. */
  private static final class Socket implements UnixDomainSocketChannel {
    private SocketChannel channel;

    @Override
    public void open(String path) throws IOException {
      try {
        Class<?> address = Class.forName("java.net.UnixDomainSocketAddress");
        channel = SocketChannel.open((SocketAddress) address.getMethod("of", String.class).invoke(null, path));
      } catch (ReflectiveOperationException e) {
        throw new IOException(e);
      }
    }

    @Override
    public void write(byte[] bytes) throws IOException {
      channel.write(ByteBuffer.wrap(bytes));
    }

    @Override
    public int read(byte[] bytes) throws IOException {
      return channel.read(ByteBuffer.wrap(bytes));
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }

  public static void main(String[] args) throws Exception {
    ModuleClient client = ModuleClient.createFromEnvironment(new Socket(), IotHubClientProtocol.valueOf(args[0]));
    BlockingQueue<Message> inputs = new LinkedBlockingQueue<>();
    client.setMessageCallback(
        (message, context) -> {
          inputs.add(message);
          return IotHubMessageResult.COMPLETE;
        },
        null);
    client.open(true);
    client.subscribeToDesiredProperties((twin, context) -> {}, null);
    client.subscribeToMethods((name, data, context) -> new DirectMethodResponse(203, data.getPayloadAsJsonElement()), null);
    Object greeting = TwinRequest.get(client).getDesiredProperties().get("greeting");
    while (true) {
      Message message = inputs.take();
      Map<?, ?> body = new Gson().fromJson(new String(message.getBytes(), UTF_8), Map.class);
      Object mark = body.get("mark");
      Object payload =
          Map.of("module", System.getenv("IOTEDGE_MODULEID"), "input", message.getInputName(), "mark", mark, "greeting", greeting);
      var answer = client.invokeMethod((String) body.get("sender"), new DirectMethodRequest("hello", payload));
      Object result = Map.of("mark", mark, "status", answer.getStatus(), "payload", answer.getPayloadAsJsonElement());
      client.sendEvent(new Message(new Gson().toJson(result)), "out");
      TwinRequest.report(client, new TwinCollection(Map.of("mark", mark)));
    }
  }
}
