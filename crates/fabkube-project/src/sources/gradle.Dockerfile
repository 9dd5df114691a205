FROM docker.io/library/gradle:9-jdk25 AS build
WORKDIR /src
COPY . .
# Many repositories ignore the wrapper's jar, and Windows changes the line endings of its script.
RUN --mount=type=cache,target=/root/.gradle gradle=gradle; \
    if [ -f gradlew ] && [ -f gradle/wrapper/gradle-wrapper.jar ]; then sed -i 's/\r$//' gradlew; gradle='bash ./gradlew'; fi; \
    $gradle --no-daemon --gradle-user-home /root/.gradle shadowJar
# The largest jar is the one with all dependencies.
RUN cp "$(ls -S build/libs/*.jar | head -n 1)" /chaincode.jar

FROM docker.io/library/eclipse-temurin:25-jre
COPY --from=build /chaincode.jar /chaincode.jar
ENTRYPOINT ["java", "-jar", "/chaincode.jar"]
