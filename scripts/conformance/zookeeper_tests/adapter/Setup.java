package kq.zktests;

import java.io.IOException;
import java.nio.file.*;

/** Creates, once, the folder that precedes ZooKeeper's jars on the class path. */
public final class Setup {
  public static void main(String[] args) throws Exception {
    var target = Path.of(args[0]);
    if (Files.exists(target)) return;
    var folder = Files.createTempDirectory(target.getParent(), "setup");
    Patch.write(folder.toString());
    Files.writeString(folder.resolve("logback.xml"), "<configuration><root level=\"OFF\"/></configuration>");
    writeKeyStores(Files.createDirectory(folder.resolve("ssl")));
    try {
      Files.move(folder, target);
    } catch (FileAlreadyExistsException e) {
      // Another run was faster.
    }
  }

  /** The tests' jar lacks them. */
  private static void writeKeyStores(Path folder) throws IOException, InterruptedException {
    String generate = "-genkeypair -keyalg EC -dname CN=localhost -ext san=dns:localhost,ip:127.0.0.1 -validity 9999 -keypass testpass";
    keytool(folder, "testKeyStore", generate);
    keytool(folder, "testUntrustedKeyStore", generate);
    keytool(folder, "testKeyStore", "-exportcert -file trusted.crt");
    keytool(folder, "testTrustStore", "-importcert -noprompt -file trusted.crt");
  }

  private static void keytool(Path folder, String store, String action) throws IOException, InterruptedException {
    String command = "keytool " + action + " -storetype JKS -storepass testpass -keystore " + store + ".jks";
    var process = new ProcessBuilder(command.split(" ")).directory(folder.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes());
    if (process.waitFor() != 0) throw new IOException(command + ": " + output);
  }
}
