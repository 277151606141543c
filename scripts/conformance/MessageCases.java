// Writes testdata/wire/kafka-messages-4.4.jsonl.gz: one random instance of every message
// version, encoded by Apache Kafka's own classes, with the JSON of Kafka's own converter.
//
//   java -cp 'KAFKA_LIBS/*' MessageCases.java | gzip -9n > kafka-messages-4.4.jsonl.gz
//
// The output depends only on the jars. core/platform/wire/kafka/golden_test.ts reads it.

import java.io.File;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.jar.JarFile;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;

public class MessageCases {
  /** Converters of requests, responses and the records of internal topics. */
  static final String CONVERTERS =
      "org/apache/kafka/(common/message/\\w+(Request|Response)Data|coordinator/\\w+/generated/\\w+)JsonConverter\\.class";

  static Random random;

  public static void main(String[] args) throws Exception {
    var converters = new TreeSet<String>();
    for (String path : System.getProperty("java.class.path").split(File.pathSeparator)) {
      try (var jar = new JarFile(path)) {
        jar.stream().map(entry -> entry.getName()).filter(name -> name.matches(CONVERTERS))
            .forEach(name -> converters.add(name.replace(".class", "").replace('/', '.')));
      }
    }
    for (String converter : converters) {
      if (converter.contains("CoordinatorRecord")) continue;
      Class<?> data = Class.forName(converter.replace("JsonConverter", ""));
      Schema[] schemas = (Schema[]) data.getField("SCHEMAS").get(null);
      for (short version = 0; version < schemas.length; version++) {
        if (schemas[version] != null) print(data, Class.forName(converter), schemas[version], version);
      }
    }
  }

  static void print(Class<?> data, Class<?> converter, Schema schema, short version) throws Exception {
    String name = data.getSimpleName().replaceAll("Data$", "");
    random = new Random((name + version).hashCode());
    Struct struct = struct(schema);
    ByteBuffer buffer = ByteBuffer.allocate(struct.sizeOf());
    struct.writeTo(buffer);
    ApiMessage message = (ApiMessage) data.getConstructor().newInstance();
    message.read(new ByteBufferAccessor(buffer.flip()), version);
    Object json = converter.getMethod("write", data, short.class).invoke(null, message, version);
    byte[] bytes = MessageUtil.byteBufferToArray(MessageUtil.toByteBufferAccessor(message, version).buffer());
    System.out.printf("{\"name\":\"%s\",\"version\":%d,\"json\":%s,\"hex\":\"%s\"}%n", name, version, json, HexFormat.of().formatHex(bytes));
  }

  static Struct struct(Schema schema) {
    Struct struct = new Struct(schema);
    for (BoundField field : schema.fields()) struct.set(field, value(field.def.type));
    return struct;
  }

  static Object value(Type type) {
    if (type instanceof TaggedFields tagged) {
      var values = new TreeMap<Integer, Object>();
      new TreeMap<>(tagged.fields()).forEach((tag, field) -> values.put(tag, value(field.type)));
      return values;
    }
    String name = type.toString();
    // The JSON converters write all records as empty.
    if (name.endsWith("RECORDS")) return MemoryRecords.EMPTY;
    if (type.isNullable() && random.nextInt(5) == 0) return null;
    if (type instanceof Schema schema) return struct(schema);
    if (type.isArray()) {
      Object[] elements = new Object[1 + random.nextInt(2)];
      for (int index = 0; index < elements.length; index++) elements[index] = value(type.arrayElementType().get());
      return elements;
    }
    if (name.endsWith("STRING")) return "é" + Integer.toString(random.nextInt(1 << 20), 36);
    if (name.endsWith("BYTES")) return bytes();
    return switch (name) {
      case "BOOLEAN" -> (Object) random.nextBoolean();
      case "INT8" -> (Object) (byte) random.nextInt();
      case "INT16" -> (Object) (short) random.nextInt();
      case "UINT16" -> (Object) random.nextInt(1 << 16);
      case "INT32" -> (Object) random.nextInt();
      case "INT64" -> (Object) random.nextLong();
      case "FLOAT64" -> (Object) random.nextDouble();
      case "UUID" -> new Uuid(random.nextLong(), random.nextLong());
      default -> throw new IllegalArgumentException("unknown type " + name);
    };
  }

  static ByteBuffer bytes() {
    byte[] bytes = new byte[random.nextInt(12)];
    random.nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }
}
