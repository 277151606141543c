package kq.zktests;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.*;

/** Prints the harness, class and method of each test. */
public final class Catalog {
  /** The classes that test a server through its clients. Tests of load, plug-ins and the Java server's internals are left out. */
  private static final String CLASSES = """
      ACLRootTest ACLTest AsyncOpsTest AsyncTest AuthTest BufferSizeTest ChrootAsyncTest ChrootClientTest ChrootTest ClientRetryTest ClientSkipACLTest
      ClientTest CreateContainerTest CreateTTLTest CreateTest DigestAuthDisabledTest DisconnectedWatcherTest EnforceQuotaTest
      FourLetterWordsQuorumTest FourLetterWordsTest FourLetterWordsWhiteListTest GetAllChildrenNumberTest GetChildren2Test GetEphemeralsTest
      MaxCnxnsTest MultiAsyncTransactionTest MultiOperationTest NullDataTest PersistentRecursiveWatcherTest PersistentWatcherACLTest
      PersistentWatcherTest QuorumQuotaTest QuorumTest QuorumZxidSyncTest ReadOnlyModeTest ReconfigExceptionTest ReconfigMisconfigTest ReconfigTest
      RecoveryTest RemoveWatchesCmdTest RemoveWatchesTest SSLAuthTest SaslAuthDesignatedClientTest SaslAuthDesignatedServerTest
      SaslAuthFailDesignatedClientTest SaslAuthFailTest SaslAuthMissingClientConfigTest SaslAuthRequiredFailNoSASLTest
      SaslAuthRequiredFailWrongSASLTest SaslAuthRequiredTest SaslAuthTest SaslDigestAuthOverSSLTest SaslSuperUserTest ServerCnxnTest
      SessionInvalidationTest SessionTest SessionTimeoutTest StatTest SyncCallTest WatchEventWhenAutoResetTest WatcherFuncTest WatcherTest ZKUtilTest
      ZooKeeperQuotaTest ZooKeeperTest""";

  public static void main(String[] args) throws Exception {
    for (var simpleName : CLASSES.split("\\s+")) {
      String name = Stream.of("test/", "", "server/", "server/quorum/").map(folder -> "org/apache/zookeeper/" + folder + simpleName)
          .filter(path -> ClassLoader.getSystemResource(path + ".class") != null).findFirst().orElseThrow().replace('/', '.');
      for (var method : tests(Class.forName(name, false, Catalog.class.getClassLoader()))) {
        System.out.println("ZooKeeper\t" + name + "\t" + method.getName());
      }
    }
  }

  static List<Method> tests(Class<?> type) {
    return AnnotationSupport.findAnnotatedMethods(type, Testable.class, HierarchyTraversalMode.TOP_DOWN);
  }
}
