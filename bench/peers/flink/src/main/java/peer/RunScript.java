package peer;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.functions.FunctionContext;
import org.apache.flink.table.functions.ScalarFunction;

/** Runs a file of SQL statements on a Flink cluster inside this process, and ends with the job. */
public final class RunScript {
    /** The arguments are the script and a directory for checkpoints. */
    public static void main(String[] args) throws Exception {
        Configuration settings = Settings.of("rocksdb", args[1]);
        TableEnvironment tables = TableEnvironment.create(
            EnvironmentSettings.newInstance().inStreamingMode().withConfiguration(settings).build());
        tables.createTemporarySystemFunction("count_char", CountChar.class);
        tables.createTemporarySystemFunction("side_input", SideInput.class);
        for (String statement : Files.readString(Path.of(args[0])).split(";\\s*\\n")) {
            if (!statement.isBlank()) {
                tables.executeSql(statement).await();
            }
        }
        System.exit(0);
    }

    /** Counts the occurrences of a character, for query 14. */
    public static final class CountChar extends ScalarFunction {
        public long eval(String text, String character) {
            return text.chars().filter(c -> c == character.charAt(0)).count();
        }
    }

    /** The table of query 13. A function with a map is the cheapest lookup that Flink can do. */
    public static final class SideInput extends ScalarFunction {
        private final Map<Long, String> rows = new HashMap<>();

        @Override
        public void open(FunctionContext context) {
            for (long key = 0; key < 10_000; key++) {
                rows.put(key, "value-" + key);
            }
        }

        public String eval(Long key) {
            return rows.get(key);
        }
    }
}
