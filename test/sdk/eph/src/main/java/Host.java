import com.google.gson.Gson;
import com.microsoft.azure.eventhubs.EventData;
import com.microsoft.azure.eventhubs.EventPosition;
import com.microsoft.azure.eventprocessorhost.CloseReason;
import com.microsoft.azure.eventprocessorhost.EventProcessorHost;
import com.microsoft.azure.eventprocessorhost.EventProcessorOptions;
import com.microsoft.azure.eventprocessorhost.IEventProcessor;
import com.microsoft.azure.eventprocessorhost.PartitionContext;
import com.microsoft.azure.eventprocessorhost.PartitionManagerOptions;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/**
 * Runs an event processor host, as Logstash does, until its standard input ends. The host keeps
 * its leases and checkpoints in the container CONTAINER of the storage account FILES, and reads the
 * events of EVENTS from the time SINCE on. It prints what happens as lines of JSON.
 */
public final class Host implements IEventProcessor {
  public static void main(String[] args) throws Exception {
    EventProcessorHost host =
        EventProcessorHost.EventProcessorHostBuilder.newBuilder(args[0], "$Default")
            .useAzureStorageCheckpointLeaseManager(
                System.getenv("FILES"), System.getenv("CONTAINER"), null)
            .useEventHubConnectionString(System.getenv("EVENTS"))
            .build();
    PartitionManagerOptions timing = host.getPartitionManagerOptions();
    timing.setLeaseRenewIntervalInSeconds(2);
    timing.setLeaseDurationInSeconds(15); // the shortest lease that Azure allows
    timing.setStartupScanDelayInSeconds(1);
    timing.setFastScanIntervalInSeconds(1);
    timing.setSlowScanIntervalInSeconds(1);

    Instant since = Instant.ofEpochMilli(Long.parseLong(System.getenv("SINCE")));
    EventProcessorOptions options = new EventProcessorOptions();
    options.setInitialPositionProvider(partition -> EventPosition.fromEnqueuedTime(since));
    options.setMaxBatchSize(100);
    options.setReceiveTimeOut(Duration.ofSeconds(1));
    options.setExceptionNotification(e -> print("error", e.getAction() + ": " + e.getException()));
    host.registerEventProcessor(Host.class, options).get();
    System.in.transferTo(OutputStream.nullOutputStream());
    host.unregisterEventProcessor().get();
    System.exit(0); // threads of the SDK live on
  }

  @Override
  public void onOpen(PartitionContext context) {
    print("opened", context.getPartitionId());
  }

  @Override
  public void onClose(PartitionContext context, CloseReason reason) {
    print("closed", context.getPartitionId());
  }

  @Override
  public void onEvents(PartitionContext context, Iterable<EventData> events) throws Exception {
    String partition = context.getPartitionId();
    long sequence = -1;
    for (EventData e : events) {
      sequence = e.getSystemProperties().getSequenceNumber();
      String body = new String(e.getBytes(), StandardCharsets.UTF_8);
      print("read", Map.of("partition", partition, "sequence", sequence, "body", body));
    }
    context.checkpoint().get();
    print("saved", Map.of("partition", partition, "sequence", sequence));
  }

  @Override
  public void onError(PartitionContext context, Throwable error) {
    print("error", error.toString());
  }

  private static void print(String event, Object value) {
    System.out.println(new Gson().toJson(Map.of("event", event, "value", value)));
  }
}
