<!-- The class path of WriteVersion5.java, with the libraries that Hudi 0.13 was built for -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>lakefdw</groupId>
  <artifactId>hudi5</artifactId>
  <version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.hudi</groupId><artifactId>hudi-java-client</artifactId><version>0.13.1</version></dependency>
    <dependency><groupId>org.apache.avro</groupId><artifactId>avro</artifactId><version>1.8.2</version></dependency>
    <dependency><groupId>org.apache.parquet</groupId><artifactId>parquet-avro</artifactId><version>1.10.1</version></dependency>
    <dependency><groupId>com.esotericsoftware</groupId><artifactId>kryo-shaded</artifactId><version>4.0.2</version></dependency>
  </dependencies>
</project>
