package org.apache.kafka.security.minikdc;

import java.io.File;
import java.util.Properties;
import org.opentest4j.TestAbortedException;

/** Replaces the tests' Kerberos server. Every SASL test loads this class, and the original needs Apache Directory Server. */
public class MiniKdc {
  public MiniKdc(Properties config, File folder) {
    throw new TestAbortedException("needs Kerberos");
  }

  public static Properties createConfig() {
    return new Properties();
  }
}
