//! Go templates in crypto-config.yaml, such as `{{.Hostname}}`, without pipelines and functions.
//! The caller passes the fields (fabric `cmd/cryptogen/main.go`: `HostnameData`, `SpecData`).

/// Why a template cannot be filled, and what to write.
#[derive(Debug)]
pub(super) struct TemplateError {
    pub reason: String,
    pub help: String,
}

/// Fills in the fields of a Go template. `fields` are the allowed names with their values. Fails on
/// an unknown field or an unclosed `{{`.
pub(super) fn fill(template: &str, fields: &[(&str, &str)]) -> Result<String, TemplateError> {
    let mut output = String::new();
    let mut rest = template;
    while let Some((mut literal, after_braces)) = rest.split_once("{{") {
        let (mut action, after_action) =
            after_braces.split_once("}}").ok_or_else(|| TemplateError {
                reason: format!("the template `{template}` has `{{{{` without `}}}}`"),
                help: "write `}}` after the field".to_owned(),
            })?;
        rest = after_action;

        // `{{- ` and ` -}}` remove the white space next to them.
        if let Some(without_dash) = action.strip_prefix('-')
            && without_dash.starts_with(char::is_whitespace)
        {
            action = without_dash;
            literal = literal.trim_end();
        }
        if let Some(without_dash) = action.strip_suffix('-')
            && without_dash.ends_with(char::is_whitespace)
        {
            action = without_dash;
            rest = rest.trim_start();
        }

        let field_reference = action.trim();
        let (_, value) = fields
            .iter()
            .find(|(name, _)| field_reference.strip_prefix('.') == Some(*name))
            .ok_or_else(|| unknown_field_error(template, field_reference, fields))?;
        output.push_str(literal);
        output.push_str(value);
    }
    output.push_str(rest);
    Ok(output)
}

/// Whether a name contains a placeholder of another tool, such as `_DOMAIN_`, `@DOMAIN@` or
/// `${DOMAIN}`.
pub(super) fn is_placeholder(name: &str) -> bool {
    let is_enclosed = name.matches('%').count() > 1 || name.contains('<') && name.contains('>');
    is_enclosed
        || name.contains(['$', '{'])
        || name
            .split('.')
            .any(|part| part.starts_with(['_', '@']) && part.ends_with(['_', '@']))
}

fn unknown_field_error(template: &str, name: &str, fields: &[(&str, &str)]) -> TemplateError {
    let valid_fields: Vec<String> = fields
        .iter()
        .map(|(field, _)| format!("`{{{{.{field}}}}}`"))
        .collect();
    TemplateError {
        reason: format!("unknown field `{name}` in the template `{template}`"),
        help: format!("use one of {}", valid_fields.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIELDS: &[(&str, &str)] = &[("Hostname", "peer0"), ("Domain", "org1.example.com")];

    #[test]
    fn fields_are_filled_with_or_without_space_around_them() {
        assert_eq!(
            fill("{{.Hostname}}.{{ .Domain }}", FIELDS).unwrap(),
            "peer0.org1.example.com"
        );
        assert_eq!(fill("a {{- .Hostname -}} b", FIELDS).unwrap(), "apeer0b");
        assert_eq!(fill("plain", FIELDS).unwrap(), "plain");
    }

    #[test]
    fn placeholders_of_other_tools_are_recognized() {
        for name in [
            "_ORG1_DOMAIN_",
            "@ORG@.example.com",
            "${ORG}",
            "{{ org }}",
            "%ORG%",
        ] {
            assert!(is_placeholder(name), "{name}");
        }
        for name in ["org_1.example.com", "Org 1", "_org.example.com", ""] {
            assert!(!is_placeholder(name), "{name}");
        }
    }

    #[test]
    fn an_unknown_field_or_an_open_brace_is_an_error() {
        assert!(
            fill("{{.Foo}}", FIELDS)
                .unwrap_err()
                .reason
                .contains("`.Foo`")
        );
        assert!(
            fill("{{.Hostname", FIELDS)
                .unwrap_err()
                .reason
                .contains("without")
        );
        assert!(fill("{{", FIELDS).is_err());
    }
}
