<?xml version="1.0" encoding="UTF-8"?>
<!-- The Seata server of the tests. After a change, maven.py prints the new content of seata.sha256. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>nebis.test</groupId>
  <artifactId>seata-server</artifactId>
  <version>0</version>
  <packaging>pom</packaging>
  <dependencyManagement>
    <dependencies>
      <!-- Aligns SLF4J and Jackson with the server's Spring Boot. -->
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>2.7.17</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency>
      <groupId>io.seata</groupId>
      <artifactId>seata-server</artifactId>
      <version>2.0.0</version>
      <!-- The tests use no service registry, and the server stores its sessions in files. -->
      <exclusions>
        <exclusion><groupId>io.seata</groupId><artifactId>seata-discovery-all</artifactId></exclusion>
        <exclusion><groupId>io.seata</groupId><artifactId>seata-config-all</artifactId></exclusion>
        <exclusion><groupId>org.apache.kafka</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.rocksdb</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>org.postgresql</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>com.h2database</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>com.dameng</groupId><artifactId>*</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.seata</groupId>
      <artifactId>seata-discovery-core</artifactId>
      <version>2.0.0</version>
    </dependency>
    <dependency>
      <groupId>io.seata</groupId>
      <artifactId>seata-config-core</artifactId>
      <version>2.0.0</version>
    </dependency>
  </dependencies>
</project>
