package org.apache.kafka.security.minikdc;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import net.bytebuddy.agent.ByteBuddyAgent;

/** Replaces the tests' Kerberos server, which needs Apache Directory Server, with MIT's KDC on loopback. */
public class MiniKdc {
  private static final String CONFIG_FILE = "java.security.krb5.conf";
  /** The port is fixed, because a JVM reads this file once. Each JVM has a network of its own. */
  private static final String CONFIG = """
      [libdefaults]
        default_realm = EXAMPLE.COM
        dns_lookup_kdc = false
        dns_lookup_realm = false
        dns_uri_lookup = false
        dns_canonicalize_hostname = false
        qualify_shortname = ""
        rdns = false
        default_rcache_name = file2:%1$s/replays
      [realms]
        EXAMPLE.COM = {
          kdc = 127.0.0.1:8888
          kdc_listen = 127.0.0.1:8888
          kdc_tcp_listen = 127.0.0.1:8888
          database_name = %1$s/principals
          key_stash_file = %1$s/stash
        }
      [logging]
        default = STDERR
      """;
  private static Process kdc;

  private final Path folder;

  public MiniKdc(Properties config, File parent) throws IOException {
    folder = Files.createTempDirectory(parent.toPath(), "kdc");
    // The Java client reads Kerberos error codes from this package. Without access, it retries fatal errors.
    ByteBuddyAgent.install().redefineModule(org.ietf.jgss.Oid.class.getModule(), Set.of(),
        Map.of("sun.security.krb5", Set.of(getClass().getModule())), Map.of(), Set.of(), Map.of());
  }

  public static Properties createConfig() {
    return new Properties();
  }

  public void start() throws IOException, InterruptedException {
    stop();
    System.setProperty(CONFIG_FILE, Files.writeString(folder.resolve("krb5.conf"), CONFIG.formatted(folder)).toString());
    run("/usr/sbin/kdb5_util", "create", "-s", "-P", "temporary");
    kdc = spawn("/usr/sbin/krb5kdc", "-n");
    Runtime.getRuntime().addShutdownHook(new Thread(kdc::destroyForcibly));
    while (!log().contains("commencing operation")) {
      if (!kdc.isAlive()) throw new IOException("adapter: the KDC exited: " + log());
      Thread.sleep(20);
    }
  }

  public void createPrincipal(File keytab, List<String> principals) throws IOException, InterruptedException {
    // An empty file is not a valid keytab.
    Files.deleteIfExists(keytab.toPath());
    for (var principal : principals) {
      run("/usr/sbin/kadmin.local", "addprinc", "-randkey", principal);
      run("/usr/sbin/kadmin.local", "ktadd", "-k", keytab.getPath(), principal);
    }
  }

  public void stop() throws InterruptedException {
    if (kdc != null) kdc.destroyForcibly().waitFor();
    System.clearProperty(CONFIG_FILE);
  }

  private void run(String... command) throws IOException, InterruptedException {
    if (spawn(command).waitFor() != 0) throw new IOException("adapter: " + command[0] + " failed: " + log());
  }

  private Process spawn(String... command) throws IOException {
    var builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve("log").toFile()));
    for (var name : List.of("KRB5_CONFIG", "KRB5_KDC_PROFILE")) builder.environment().put(name, folder.resolve("krb5.conf").toString());
    return builder.start();
  }

  private String log() throws IOException {
    return Files.readString(folder.resolve("log"));
  }
}
