// SPDX-License-Identifier: Apache-2.0
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;

/** Deploys the starter's jar three times in one JVM, as an application server does. Prints each engine's health. */
final class ClassLoaders {
    private ClassLoaders() {
    }

    private static AutoCloseable deploy(String jar) throws Exception {
        URL[] path = {new File(jar).toURI().toURL()};
        return (AutoCloseable) new URLClassLoader(path).loadClass("io.nebis.engine.NativeEngine")
                .getMethod("open", String.class, String.class, List.class, int.class)
                .invoke(null, null, null, List.of("datasources.primary.driver=memory"), 0);
    }

    private static void undeploy(AutoCloseable engine) throws Exception {
        System.out.println(engine.getClass().getMethod("health").invoke(engine));
        engine.close();
    }

    public static void main(String[] arguments) throws Exception {
        // On an English Windows, the JVM cannot load a library from this folder.
        System.setProperty("java.io.tmpdir", "临时 文件");
        AutoCloseable first = deploy(arguments[0]);
        undeploy(deploy(arguments[0]));
        System.gc();  // lets the JVM unload that library
        undeploy(deploy(arguments[0]));
        undeploy(first);
    }
}
