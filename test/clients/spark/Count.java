import static org.apache.spark.sql.functions.count;
import static org.apache.spark.sql.functions.countDistinct;

import org.apache.spark.eventhubs.EventHubsConf;
import org.apache.spark.eventhubs.EventHubsConf$;
import org.apache.spark.eventhubs.EventPosition;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;

/**
 * Counts the events of the hub whose connection string is in EVENTS, first with a batch query and
 * then with a streaming query. The streaming query keeps its checkpoint and its output in the
 * directory that the argument names, so a second run reads only the events that are new.
 */
public final class Count {
  private Count() {}

  public static void main(String[] args) throws Exception {
    SparkSession spark =
        SparkSession.builder()
            .master("local[2]")
            .config("spark.ui.enabled", false)
            .config("spark.sql.shuffle.partitions", 2)
            .config("spark.sql.warehouse.dir", args[0] + "/warehouse")
            .getOrCreate();
    spark.sparkContext().setLogLevel("WARN");
    EventHubsConf hub =
        EventHubsConf$.MODULE$
            .apply(System.getenv("EVENTS"))
            .setStartingPosition(EventPosition.fromStartOfStream())
            .setMaxEventsPerTrigger(1500);
    print("batch", spark.read().format("eventhubs").options(hub.toMap()).load());

    String output = args[0] + "/output";
    StreamingQuery query =
        spark
            .readStream()
            .format("eventhubs")
            .options(hub.toMap())
            .load()
            .select("body")
            .writeStream()
            .format("parquet")
            .option("checkpointLocation", args[0] + "/checkpoint")
            .start(output);
    query.processAllAvailable();
    query.stop();
    print("stream", spark.read().parquet(output));
    spark.stop();
    System.exit(0); // threads of the connector live on
  }

  private static void print(String query, Dataset<Row> events) {
    Row row = events.agg(count("body"), countDistinct("body")).first();
    System.out.printf("%s: %d events, %d distinct%n", query, row.getLong(0), row.getLong(1));
  }
}
