//! Sizes and amounts, such as `10Gi` and `100m`.

/// A Kubernetes quantity as a number (apimachinery `pkg/api/resource/quantity.go`); `None` if it is
/// invalid.
pub fn parse_quantity(text: &str) -> Option<f64> {
    const KI: f64 = 1024.0;
    const MI: f64 = 1024.0 * KI;
    const GI: f64 = 1024.0 * MI;
    const TI: f64 = 1024.0 * GI;
    const PI: f64 = 1024.0 * TI;
    const EI: f64 = 1024.0 * PI;
    const SUFFIXES: &[(&str, f64)] = &[
        ("Ki", KI),
        ("Mi", MI),
        ("Gi", GI),
        ("Ti", TI),
        ("Pi", PI),
        ("Ei", EI),
        ("n", 1e-9),
        ("u", 1e-6),
        ("m", 1e-3),
        ("k", 1e3),
        ("M", 1e6),
        ("G", 1e9),
        ("T", 1e12),
        ("P", 1e15),
        ("E", 1e18),
    ];

    let (number, scale) = SUFFIXES
        .iter()
        .find_map(|(suffix, scale)| Some((text.strip_suffix(suffix)?, *scale)))
        .unwrap_or((text, 1.0));

    // Reject what Rust would parse but Kubernetes does not: `inf`, `nan`, and an exponent
    // followed by a suffix.
    let has_suffix = number.len() < text.len();
    let starts_like_number = number.starts_with(|c: char| c.is_ascii_digit() || c == '.');
    let has_exponent = number.contains(['e', 'E']);
    if !starts_like_number || (has_suffix && has_exponent) {
        return None;
    }
    Some(number.parse::<f64>().ok()? * scale)
}
