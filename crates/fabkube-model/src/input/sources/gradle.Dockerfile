FROM docker.io/library/gradle:9-jdk25 AS build
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/root/.gradle gradle --no-daemon --gradle-user-home /root/.gradle shadowJar

FROM docker.io/library/eclipse-temurin:25-jre
# Fabric's own builder expects the same name.
COPY --from=build /src/build/libs/chaincode.jar /chaincode.jar
ENTRYPOINT ["java", "-jar", "/chaincode.jar"]
