package peer;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.serialization.AbstractDeserializationSchema;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.core.JsonFactory;
import org.apache.flink.shaded.jackson2.com.fasterxml.jackson.core.JsonParser;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.util.Collector;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * The job of "gemello bench actors" as a keyed function. It prints its CPU nanoseconds per record,
 * without the JVM's start and without the first records, during which the JVM compiles the code.
 *
 * <p>The job does less than an actor: it passes on only two fields, and does not sort records by time.
 */
public final class Counter extends KeyedProcessFunction<String, Counter.Reading, String> {
    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final int BATCH = 100; // records that a task counts by itself, to avoid contention
    private static final AtomicLong processed = new AtomicLong();
    private static volatile long cpuWhenWarm;

    private final boolean renew;
    private final long warmUp;
    private transient ValueState<Tally> state;
    private transient long seen;

    private Counter(boolean renew, long warmUp) {
        this.renew = renew;
        this.warmUp = warmUp;
    }

    /** The arguments are those of "run.sh counter". */
    public static void main(String[] args) throws Exception {
        String brokers = args[0], in = args[1], out = args[2], dir = args[3], backend = args[4];
        long records = Long.parseLong(args[5]), warmUp = Math.max(records / 5 / BATCH, 1) * BATCH;
        var source = KafkaSource.<Reading>builder().setBootstrapServers(brokers).setTopics(in)
            .setBounded(OffsetsInitializer.latest()).setValueOnlyDeserializer(new Parser()).build();
        var watermarks = WatermarkStrategy.<Reading>forBoundedOutOfOrderness(Duration.ofMillis(Long.parseLong(args[7])))
            .withTimestampAssigner((reading, appended) -> reading.ts);
        // A row does not get the time of its timer, because a broker refuses times in the future.
        KafkaRecordSerializationSchema<String> writer =
            (row, context, time) -> new ProducerRecord<>(out, row.getBytes(StandardCharsets.UTF_8));
        var sink = KafkaSink.<String>builder().setBootstrapServers(brokers).setRecordSerializer(writer)
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix(out)
            .setProperty("transaction.timeout.ms", "600000").build();

        var job = StreamExecutionEnvironment.getExecutionEnvironment(Settings.of(backend, dir + "/checkpoints"));
        job.fromSource(source, watermarks, in).keyBy(reading -> reading.deviceId)
            .process(new Counter(Boolean.parseBoolean(args[6]), warmUp)).sinkTo(sink);
        job.execute();
        System.out.println((cpu() - cpuWhenWarm) / Math.max(records - warmUp, 1));
        System.exit(0);
    }

    private static long cpu() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }

    @Override
    public void open(OpenContext context) {
        state = getRuntimeContext().getState(new ValueStateDescriptor<>("tally", Tally.class));
    }

    @Override
    public void processElement(Reading reading, Context context, Collector<String> out) throws IOException {
        seen++;
        if (seen % BATCH == 0 && processed.addAndGet(BATCH) == warmUp) {
            cpuWhenWarm = cpu();
        }
        Tally tally = state.value();
        if (tally == null) {
            tally = new Tally();
        } else if (renew) {
            context.timerService().deleteEventTimeTimer(tally.timer);
        }
        tally.count++;
        if (renew || tally.count == 1) {
            tally.timer = reading.ts + DAY;
            context.timerService().registerEventTimeTimer(tally.timer);
        }
        state.update(tally);
    }

    @Override
    public void onTimer(long time, OnTimerContext context, Collector<String> out) throws IOException {
        out.collect("{\"deviceId\":\"" + context.getCurrentKey() + "\",\"count\":" + state.value().count + "}");
        state.clear();
    }

    /** The fields of a record that the job needs. */
    public static final class Reading {
        public String deviceId;
        public long ts;
    }

    /** The state of a key. */
    public static final class Tally {
        public long count, timer;
    }

    private static final class Parser extends AbstractDeserializationSchema<Reading> {
        private static final JsonFactory JSON = new JsonFactory();

        @Override
        public Reading deserialize(byte[] message) throws IOException {
            Reading reading = new Reading();
            try (JsonParser parser = JSON.createParser(message)) {
                parser.nextToken();
                for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
                    parser.nextToken();
                    switch (name) {
                        case "deviceId" -> reading.deviceId = parser.getText();
                        case "ts" -> reading.ts = parser.getLongValue();
                        default -> parser.skipChildren();
                    }
                }
            }
            return reading;
        }
    }
}
