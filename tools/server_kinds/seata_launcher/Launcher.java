// SPDX-License-Identifier: Apache-2.0
import java.nio.file.Files;
import java.nio.file.Path;

/** Starts Seata's server, and then writes its pid to the file "ready". */
public final class Launcher {
    public static void main(String[] arguments) throws Exception {
        io.seata.server.ServerApplication.main(arguments);
        // Seata ignores a loopback address in its settings, and would put the machine's address into each XID.
        io.seata.common.XID.setIpAddress("127.0.0.1");
        Files.writeString(Path.of("ready"), Long.toString(ProcessHandle.current().pid()));
    }
}
