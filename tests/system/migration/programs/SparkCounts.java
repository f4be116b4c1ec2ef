// Adds the available words of a topic to the totals in a checkpoint, and prints those: SparkCounts BROKERS TOPIC DIRECTORY
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

public class SparkCounts {
  public static void main(String[] arguments) throws Exception {
    try (var spark = SparkSession.builder().master("local[1]").config("spark.ui.enabled", false).config("spark.driver.host", "127.0.0.1")
             .config("spark.driver.bindAddress", "127.0.0.1").config("spark.sql.shuffle.partitions", 1)
             .config("spark.sql.warehouse.dir", arguments[2] + "/warehouse").getOrCreate()) {
      spark.readStream().format("kafka").option("kafka.bootstrap.servers", arguments[0]).option("subscribe", arguments[1])
          .option("startingOffsets", "earliest").load().selectExpr("CAST(value AS STRING) AS word").groupBy("word").count()
          .writeStream().format("memory").queryName("totals").outputMode("complete").trigger(Trigger.AvailableNow())
          .option("checkpointLocation", arguments[2] + "/checkpoint").start().awaitTermination();
      for (var row : spark.table("totals").collectAsList()) System.out.println("total:" + row.get(0) + "=" + row.get(1));
    }
  }
}
