// Writes the setting values that Apache Kafka's own parser accepts, one JSON array a line:
// scope, key, and pairs of an accepted text and the value that Kafka makes of it.
//
//   java -cp 'KAFKA_LIBS/*' SettingCases.java | gzip -9n > testdata/config/kafka-4.4-accepted.jsonl.gz
//
// It runs with Kafka 3.9 and 4.4. A broker setting is tried in the complete configuration
// of a combined node, so the checks between settings apply too.

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.storage.internals.log.LogConfig;

public class SettingCases {
  /** core/platform/config/accepted_values_test.ts has the same. */
  static final Map<String, String> NODE = Map.of(
      "process.roles", "broker,controller",
      "node.id", "1",
      "controller.quorum.voters", "1@localhost:9093",
      "controller.listener.names", "CONTROLLER",
      "listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093");

  static final List<String> INTEGERS = List.of(
      "-9223372036854775808", "-2147483648", "-32768", "-100", "-3", "-2", "-1", "-0", "0", "1", "2", "3", "10", "14",
      "100", "1000", "32767", "60000", "1048576", "2147483647", "9223372036854775807", "+7", "007", " 7 ", "\t7",
      "0000000000000000000000007", "\u0667", "\uff17");
  static final List<String> DOUBLES = List.of(
      "-1", "0", "0.0", "0.5", ".5", "1", "1.", "2", "1e-1", "5E-1", "+0.5", "0.5d", "0.5F", " 0.5 ", "0x1p-1", "NaN",
      "Infinity", "-Infinity", "1e400", "1.7976931348623157E308");
  static final List<String> BOOLEANS = List.of("true", "false", "TRUE", "False", " true ");
  static final List<String> TEXTS = List.of("", " ", "x", "a,b", "a, b", "a,,b", "a,", ",", "a,a", "*", "0:1,1:2", "0:1,");

  /** Spellings for the settings that have a grammar of their own. */
  static final Map<String, List<String>> SPECIAL = Map.of(
      "listeners", List.of(
          "PLAINTEXT://:9092,CONTROLLER://:9093", "plaintext://localhost:9092, controller://localhost:9093,",
          "PLAINTEXT://[::1]:9092,CONTROLLER://[::1]:9093", "PLAINTEXT://my_host.example:9092,CONTROLLER://0.0.0.0:9093",
          "PLAINTEXT://localhost:0,CONTROLLER://localhost:0", "CONTROLLER://:9093,PLAINTEXT://[fe80::1%eth0]:9092"),
      "advertised.listeners", List.of(
          "PLAINTEXT://host:1", "PLAINTEXT://:9092", "PLAINTEXT://host:9092,CONTROLLER://host:9093",
          "CONTROLLER://host:9093,PLAINTEXT://host:9093", "PLAINTEXT://host:0", "PLAINTEXT://host:9092,"),
      "listener.security.protocol.map", List.of(
          "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", "plaintext:plaintext, controller : plaintext,",
          "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,OTHER:SASL_SSL"),
      "controller.quorum.voters", List.of(
          "1@localhost:9093,2@b:9093,3@c:9093", "1@[::1]:9093", " 1@a_b:9093 , 2147483647@b:1", "1@CONTROLLER://a:9093",
          "+1@a:9093", "01@a:9093", "1@0.0.0.0:0", "1@:9093", "1@a:9093,", "1@a:9093,1@a:9093"),
      "controller.quorum.bootstrap.servers", List.of("a:9093", "a:9093, b:9093", "CONTROLLER://a:9093", "[::1]:9093"),
      "controller.listener.names", List.of("controller", "CONTROLLER,", " CONTROLLER "),
      "process.roles", List.of("controller,broker", " broker , controller "),
      "log.dirs", List.of("/a", "/a,/b", "/a, /b,", "a/b"),
      "max.connections.per.ip.overrides", List.of("a:1", "127.0.0.1:0, [::1]:5", "a:-1", "a:+1", "a:2147483647", "a: 1"),
      "inter.broker.listener.name", List.of("PLAINTEXT", "plaintext"));

  /** A broker in ZooKeeper mode. The test has the same. */
  static final Map<String, String> ZOOKEEPER_NODE = Map.of("zookeeper.connect", "localhost:2181", "broker.id", "1");
  static final List<String> VERSIONS = List.of("2.8.1", "3.9.1", "3.0.x", "1.0.", "0.10.2.1", "0.11.0.3", "2.8-IV1.5");
  static final List<String> CONNECT_STRINGS = List.of(
      "a", "a:2181,b:2181/kafka", "a:2181, b:2181", "[::1]:2181", "a:2181/", "a:2181/x/y", "a_b:2181", "a:2181,");

  /** The names in a validator's description, such as "[compact, delete]". */
  static final Pattern WORD = Pattern.compile("-?\\w[\\w.-]*");

  public static void main(String[] args) throws Exception {
    print("broker", KafkaConfig.configDef().configKeys(), (key, text) -> {
      Properties properties = new Properties();
      properties.putAll(NODE);
      properties.put(key.name, text);
      return KafkaConfig.fromProps(properties, false).values().get(key.name);
    });
    // Kafka 4 accepts none of these.
    print("zookeeper-broker", KafkaConfig.configDef().configKeys(), (key, text) -> {
      Properties properties = new Properties();
      properties.putAll(ZOOKEEPER_NODE);
      properties.put(key.name, text);
      return KafkaConfig.fromProps(properties, false).values().get(key.name);
    });
    var topicKeys = new TreeMap<>(LogConfig.configKeys());
    topicKeys.keySet().retainAll(LogConfig.configNames());
    print("topic", topicKeys, (key, text) -> {
      var config = new LogConfig(Map.of(key.name, text));
      LogConfig.validateValues(config.values());
      return config.values().get(key.name);
    });
    printDynamic();
    print("producer", ProducerConfig.configDef().configKeys(), SettingCases::parse);
    print("consumer", ConsumerConfig.configDef().configKeys(), SettingCases::parse);
    print("admin", AdminClientConfig.configDef().configKeys(), SettingCases::parse);
  }

  /** Kafka 4.4 only: the broker settings that can change, each with the text of its scope. */
  static void printDynamic() throws Exception {
    Class<?> dynamic;
    try {
      dynamic = Class.forName("org.apache.kafka.server.config.DynamicBrokerConfig");
    } catch (ClassNotFoundException older) {
      return;
    }
    var modes = new TreeMap<>((Map<?, ?>) dynamic.getMethod("dynamicConfigUpdateModes").invoke(null));
    for (var mode : modes.entrySet()) {
      var scope = List.of(Arrays.asList(mode.getValue(), null));
      System.out.println(new ObjectMapper().writeValueAsString(List.of("dynamic", mode.getKey(), scope)));
    }
  }

  static Object parse(ConfigDef.ConfigKey key, String text) {
    Object value = ConfigDef.parseType(key.name, text, key.type);
    if (key.validator != null) key.validator.ensureValid(key.name, value);
    return value;
  }

  static void print(String scope, Map<String, ConfigDef.ConfigKey> keys, BiFunction<ConfigDef.ConfigKey, String, Object> parse)
      throws Exception {
    for (ConfigDef.ConfigKey key : new TreeMap<>(keys).values()) {
      var accepted = new ArrayList<List<String>>();
      for (String text : candidates(key)) {
        try {
          Object value = parse.apply(key, text);
          accepted.add(Arrays.asList(text, value instanceof Number || value instanceof Boolean ? value.toString() : null));
        } catch (RuntimeException rejected) {
          // Only what Kafka accepts is of interest.
        }
      }
      System.out.println(new ObjectMapper().writeValueAsString(List.of(scope, key.name, accepted)));
    }
  }

  static Set<String> candidates(ConfigDef.ConfigKey key) {
    var texts = new LinkedHashSet<String>(switch (key.type) {
      case BOOLEAN -> BOOLEANS;
      case SHORT, INT, LONG -> INTEGERS;
      case DOUBLE -> DOUBLES;
      default -> TEXTS;
    });
    texts.addAll(SPECIAL.getOrDefault(key.name, List.of()));
    if (key.name.endsWith(".version")) texts.addAll(VERSIONS);
    if (key.name.equals("zookeeper.connect")) texts.addAll(CONNECT_STRINGS);
    if (key.hasDefault() && key.defaultValue != null && key.type != ConfigDef.Type.PASSWORD) {
      texts.add(ConfigDef.convertToString(key.defaultValue, key.type));
    }
    String description = key.validator == null ? "" : key.validator.toString();
    if (description.contains("@")) return texts;
    var words = WORD.matcher(description).results().map(match -> match.group()).toList();
    for (String word : words) {
      texts.addAll(List.of(word, word.toUpperCase(), word.toLowerCase(), " " + word + " "));
      if (key.type == ConfigDef.Type.LIST) texts.addAll(List.of(word + "," + word, word + "," + words.get(0)));
    }
    return texts;
  }
}
