<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>kq.conformance</groupId>
  <artifactId>avro</artifactId>
  <version>1.12.2</version>
  <packaging>pom</packaging>
  <!-- Apache Avro's compatibility checker. Nothing of it ships. -->
  <dependencies>
    <dependency>
      <groupId>org.apache.avro</groupId>
      <artifactId>avro</artifactId>
      <version>1.12.2</version>
    </dependency>
  </dependencies>
</project>
