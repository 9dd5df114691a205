FROM docker.io/library/maven:3-eclipse-temurin-25 AS build
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/root/.m2 mvn --batch-mode package -DskipTests

FROM docker.io/library/eclipse-temurin:25-jre
# Fabric's own builder expects the same name.
COPY --from=build /src/target/chaincode.jar /chaincode.jar
ENTRYPOINT ["java", "-jar", "/chaincode.jar"]
