package kq.kafkatests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.lang.reflect.*;
import java.util.*;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import kafka.server.QuorumTestHarness;
import org.apache.kafka.common.test.api.*;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.*;

/** Prints the harness, class and method of each test in Kafka's jars that needs a cluster. */
public final class Catalog {
  public static void main(String[] args) throws Exception {
    for (var path : System.getProperty("java.class.path").split(File.pathSeparator)) {
      if (!path.endsWith("-test.jar")) continue;
      try (var jar = new JarFile(path)) {
        for (var entry : Collections.list(jar.entries())) {
          if (!entry.getName().endsWith("Test.class")) continue;
          String name = entry.getName().replace(".class", "").replace('/', '.');
          boolean isNewer = new String(jar.getInputStream(entry).readAllBytes(), ISO_8859_1).contains("common/test/api/ClusterTe");
          try {
            var type = Class.forName(name, false, Catalog.class.getClassLoader());
            if (Modifier.isAbstract(type.getModifiers()) || !isNewer && !QuorumTestHarness.class.isAssignableFrom(type)) continue;
            tests(type).forEach(method -> System.out.println((isNewer ? "newer" : "older") + "\t" + name + "\t" + method.getName()));
          } catch (LinkageError e) {
            System.err.println("cannot load " + name + ": " + e);
          }
        }
      }
    }
  }

  static List<Method> tests(Class<?> type) {
    return ReflectionSupport.findMethods(type, method -> QuorumTestHarness.class.isAssignableFrom(type)
        ? AnnotationSupport.isAnnotated(method, Testable.class)
        : Stream.of(ClusterTest.class, ClusterTests.class, ClusterTemplate.class).anyMatch(method::isAnnotationPresent), HierarchyTraversalMode.TOP_DOWN);
  }
}
