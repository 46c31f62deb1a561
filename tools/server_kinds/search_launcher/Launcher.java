// SPDX-License-Identifier: Apache-2.0
import java.util.List;
import org.opensearch.common.settings.Settings;
import org.opensearch.env.Environment;
import org.opensearch.node.Node;
import org.opensearch.painless.PainlessPlugin;
import org.opensearch.transport.Netty4Plugin;

/** Runs a node from its jars. Each argument is a setting, NAME=VALUE. With other imports, it runs Elasticsearch. */
class Launcher extends Node {
    Launcher(String[] arguments) {
        super(environment(arguments), List.of(Netty4Plugin.class, PainlessPlugin.class), true);
    }

    private static Environment environment(String[] arguments) {
        Settings.Builder settings = Settings.builder();
        for (String argument : arguments) {
            String[] parts = argument.split("=", 2);
            settings.put(parts[0], parts[1]);
        }
        return new Environment(settings.build(), null);
    }

    public static void main(String[] arguments) throws Exception {
        new Launcher(arguments).start();
        Thread.sleep(Long.MAX_VALUE); // the node has only daemon threads
    }
}
