package peer;

import java.nio.file.Path;
import java.util.Map;
import org.apache.flink.configuration.Configuration;

/** The settings of a Flink cluster that runs inside this process. */
final class Settings {
    static Configuration of(String stateBackend, String checkpoints) {
        Configuration settings = Configuration.fromMap(Map.of(
            "parallelism.default", String.valueOf(Runtime.getRuntime().availableProcessors()),
            "restart-strategy.type", "none",
            "pipeline.object-reuse", "true",
            "state.backend.type", stateBackend,
            "execution.checkpointing.mode", "EXACTLY_ONCE",
            "execution.checkpointing.interval", "10 s",
            "execution.checkpointing.incremental", "true",
            "execution.checkpointing.dir", Path.of(checkpoints).toUri().toString(),
            "taskmanager.memory.managed.size", "1gb",
            "table.local-time-zone", "UTC"));
        // Flink's web server and its blob server would listen on all addresses.
        settings.setString("rest.bind-address", "127.0.0.1");
        settings.setString("jobmanager.bind-host", "127.0.0.1");
        settings.setString("taskmanager.bind-host", "127.0.0.1");
        return settings;
    }
}
