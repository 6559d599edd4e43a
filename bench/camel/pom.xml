<!-- The jars of Apache Camel that camel_bench.py runs beside drom. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>dromedary</groupId>
  <artifactId>camel-bench</artifactId>
  <version>1</version>
  <properties><camel>4.22.3</camel></properties>
  <dependencies>
    <dependency><groupId>org.apache.camel</groupId><artifactId>camel-main</artifactId><version>${camel}</version></dependency>
    <dependency><groupId>org.apache.camel</groupId><artifactId>camel-core</artifactId><version>${camel}</version></dependency>
    <dependency><groupId>org.apache.camel</groupId><artifactId>camel-yaml-dsl</artifactId><version>${camel}</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>2.0.17</version></dependency>
  </dependencies>
</project>
