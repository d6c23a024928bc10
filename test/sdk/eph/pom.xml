<?xml version="1.0" encoding="UTF-8"?>
<!-- Built by ../install.sh into node_modules, which is not part of the repository. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>gemello</groupId>
  <artifactId>event-processor-host</artifactId>
  <version>0</version>
  <properties>
    <maven.compiler.source>11</maven.compiler.source>
    <maven.compiler.target>11</maven.compiler.target>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <dependencies>
    <dependency>
      <groupId>com.microsoft.azure</groupId>
      <artifactId>azure-eventhubs-eph</artifactId>
      <version>3.3.0</version>
    </dependency>
  </dependencies>
  <build>
    <directory>${project.basedir}/../node_modules/.java-eph</directory>
  </build>
</project>
