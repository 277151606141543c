// Reads one JSON object of variables per line, and prints the settings that the Docker wrapper of
// Apache Kafka derives from them.

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.utils.Utils;
import scala.jdk.javaapi.CollectionConverters;

public class DockerWrapper {
  @SuppressWarnings("unchecked")
  public static void main(String[] args) throws Exception {
    var json = new ObjectMapper();
    Path empty = Files.createDirectory(Path.of(args[0], "empty"));
    Path result = Files.createDirectory(Path.of(args[0], "result"));
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      Map<String, String> variables = json.readValue(line, Map.class);
      var env = scala.collection.immutable.Map$.MODULE$.from(CollectionConverters.asScala(variables));
      kafka.docker.KafkaDockerWrapper$.MODULE$.prepareServerConfigs(empty, empty, result, env);
      System.out.println(json.writeValueAsString(Utils.loadProps(result.resolve("server.properties").toString())));
    }
  }
}
