package kq.kafkatests;

import static net.bytebuddy.matcher.ElementMatchers.named;

import java.lang.invoke.MethodHandles;
import java.security.*;
import java.util.*;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.implementation.MethodCall;
import net.bytebuddy.pool.TypePool;
import org.apache.kafka.test.TestCondition;

/** Reuses TLS keys from one test to the next, because generating them takes most of a test's time. Within a test, all differ. */
public final class KeyPairs {
  private static final Map<String, KeyPair> generated = new HashMap<>();
  private static int takenCount;

  /** Changes TestSslUtils before the JVM loads it. */
  static void install() throws ReflectiveOperationException {
    var type = TypePool.Default.ofSystemLoader().describe("org.apache.kafka.test.TestSslUtils").resolve();
    var changed = new ByteBuddy().redefine(type, ClassFileLocator.ForClassLoader.ofSystemLoader())
        .method(named("generateKeyPair")).intercept(MethodCall.invoke(KeyPairs.class.getMethod("take", String.class)).withArgument(0));
    MethodHandles.privateLookupIn(TestCondition.class, MethodHandles.lookup()).defineClass(changed.make().getBytes());
  }

  static synchronized void beginTest() {
    takenCount = 0;
  }

  public static synchronized KeyPair take(String algorithm) throws NoSuchAlgorithmException {
    var generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(algorithm.equals("EC") ? 256 : 2048);
    return generated.computeIfAbsent(algorithm + takenCount++, name -> generator.generateKeyPair());
  }
}
