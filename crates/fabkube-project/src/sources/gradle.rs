//! Chooses the image that builds a project with a Gradle wrapper. Gradle does not start on a Java
//! that is newer than itself (docs.gradle.org/current/userguide/compatibility.html).

/// The file in which a wrapper names its version of Gradle.
pub(super) const WRAPPER_PROPERTIES_FILE: &str = "gradle/wrapper/gradle-wrapper.properties";

/// The image in gradle.Dockerfile.
const NEWEST_IMAGE: &str = "gradle:9-jdk25";

/// Replaces Gradle's image in a Dockerfile with one that fits the wrapper's `properties`.
pub(super) fn adapt_dockerfile(dockerfile: &str, properties: &str) -> String {
    let image = match wrapper_version(properties) {
        Some((..=6, _)) => "gradle:6-jdk11",
        Some((7, ..=2)) => "gradle:7-jdk11",
        Some((7, _)) => "gradle:7-jdk17",
        Some((8, ..=4)) => "gradle:8-jdk17",
        Some((8, _)) => "gradle:8-jdk21",
        Some((9, 0)) => "gradle:9-jdk21",
        _ => NEWEST_IMAGE,
    };
    dockerfile.replace(NEWEST_IMAGE, image)
}

/// The major and minor version of Gradle in a wrapper's `distributionUrl`.
fn wrapper_version(properties: &str) -> Option<(u32, u32)> {
    let url = properties
        .lines()
        .map(str::trim)
        .find(|line| line.starts_with("distributionUrl"))?;
    let (_, version) = url.rsplit_once("gradle-")?;
    let mut numbers = version.split(['.', '-']);
    let major = numbers.next()?.parse().ok()?;
    let minor = numbers.next()?.parse().ok()?;
    Some((major, minor))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn image_fits_the_version_of_the_wrapper() {
        for (version, image) in [
            ("7.0", "gradle:7-jdk11"),
            ("8.11.1", "gradle:8-jdk21"),
            ("custom", NEWEST_IMAGE),
        ] {
            let properties = format!("distributionUrl=https://a.org/gradle-{version}-bin.zip");
            let dockerfile = adapt_dockerfile(include_str!("gradle.Dockerfile"), &properties);
            assert!(dockerfile.contains(image), "{version}");
        }
    }
}
