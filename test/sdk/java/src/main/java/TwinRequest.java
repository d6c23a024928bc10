import com.microsoft.azure.sdk.iot.device.InternalClient;
import com.microsoft.azure.sdk.iot.device.IotHubStatusCode;
import com.microsoft.azure.sdk.iot.device.Message;
import com.microsoft.azure.sdk.iot.device.exceptions.IotHubClientException;
import com.microsoft.azure.sdk.iot.device.twin.GetTwinCorrelatingMessageCallback;
import com.microsoft.azure.sdk.iot.device.twin.ReportedPropertiesUpdateCorrelatingMessageCallback;
import com.microsoft.azure.sdk.iot.device.twin.ReportedPropertiesUpdateResponse;
import com.microsoft.azure.sdk.iot.device.twin.Twin;
import com.microsoft.azure.sdk.iot.device.twin.TwinCollection;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A twin request that waits for its response.
 *
 * <p>The SDK's blocking methods getTwin and updateReportedProperties sometimes time out on a busy
 * machine although the response has arrived. In version 2.5.0, one thread queues the response and
 * then looks up the request's callback, while another thread acknowledges the queued response and
 * then removes that callback. This class holds the second thread in onResponseAcknowledged until
 * the first one has made its call.
 */
final class TwinRequest
    implements GetTwinCorrelatingMessageCallback, ReportedPropertiesUpdateCorrelatingMessageCallback {
  private static final int TIMEOUT_SECONDS = 60;

  private final CountDownLatch answered = new CountDownLatch(1);
  private Twin twin;
  private Integer version;
  private IotHubClientException failure;

  private TwinRequest() {}

  /** Reads the client's twin. */
  static Twin get(InternalClient client) throws Exception {
    TwinRequest request = new TwinRequest();
    client.getTwinAsync(request, null);
    request.await();
    return request.twin;
  }

  /** Updates the reported properties, and returns their new version. */
  static Integer report(InternalClient client, TwinCollection patch) throws Exception {
    TwinRequest request = new TwinRequest();
    client.updateReportedPropertiesAsync(patch, request, null);
    request.await();
    return request.version;
  }

  private void await() throws InterruptedException, IotHubClientException {
    if (!answered.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IotHubClientException(IotHubStatusCode.DEVICE_OPERATION_TIMED_OUT);
    }
    if (failure != null) throw failure;
  }

  @Override
  public void onResponseReceived(
      Twin twin, Message message, Object context, IotHubStatusCode status, IotHubClientException e) {
    this.twin = twin;
    failure = e;
    answered.countDown();
  }

  @Override
  public void onResponseReceived(
      Message message,
      Object context,
      IotHubStatusCode status,
      ReportedPropertiesUpdateResponse response,
      IotHubClientException e) {
    version = response.getVersion();
    failure = e;
    answered.countDown();
  }

  @Override
  public void onResponseAcknowledged(Message message, Object context) {
    try {
      answered.await(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void onRequestQueued(Message message, Object context) {}

  @Override
  public void onRequestSent(Message message, Object context) {}

  @Override
  public void onRequestAcknowledged(Message message, Object context, IotHubClientException e) {}
}
