FROM docker.io/library/maven:3-eclipse-temurin-25 AS build
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/root/.m2 mvn --batch-mode package -DskipTests
# The largest jar is the one with all dependencies.
RUN cp "$(ls -S target/*.jar | head -n 1)" /chaincode.jar

FROM docker.io/library/eclipse-temurin:25-jre
COPY --from=build /chaincode.jar /chaincode.jar
ENTRYPOINT ["java", "-jar", "/chaincode.jar"]
