//! A validator for the subset of JSON Schema that docs/json.schema.json uses.

use serde_json::Value;

pub struct Schema(pub Value);

impl Schema {
    /// Validates `value` against the schema, and returns the reason if it doesn't conform.
    pub fn check(&self, value: &Value) -> Result<(), String> {
        self.apply(&self.0, value)
    }

    fn apply(&self, schema: &Value, value: &Value) -> Result<(), String> {
        if let Some(allowed) = schema.as_bool() {
            return if allowed { Ok(()) } else { Err(format!("{value} is not allowed")) };
        }
        let none = serde_json::Map::new();
        let fields = value.as_object().unwrap_or(&none);
        let elements = value.as_array().map_or(&[][..], Vec::as_slice);
        let has = |name: &Value| fields.contains_key(name.as_str().unwrap());
        for (keyword, rule) in schema.as_object().unwrap() {
            let holds = match keyword.as_str() {
                "$schema" | "$defs" | "title" | "description" | "then" | "else" => true,
                "type" if rule.is_array() => list(rule).iter().any(|name| is_a(value, name)),
                "type" => is_a(value, rule),
                "const" => value == rule,
                "enum" => list(rule).contains(value),
                "minimum" => value.as_f64().is_none_or(|number| number >= rule.as_f64().unwrap()),
                "maximum" => value.as_f64().is_none_or(|number| number <= rule.as_f64().unwrap()),
                "pattern" => value.as_str().is_none_or(|text| matches(text, rule)),
                "required" => !value.is_object() || list(rule).iter().all(has),
                "dependentRequired" => {
                    let mut dependencies = rule.as_object().unwrap().iter();
                    dependencies.all(|(name, needs)| {
                        !fields.contains_key(name) || list(needs).iter().all(has)
                    })
                }
                "properties" => {
                    for (name, field) in fields.iter().filter(|(name, _)| rule.get(name).is_some())
                    {
                        self.apply(&rule[name], field)?;
                    }
                    true
                }
                "additionalProperties" => {
                    let known = |name: &str| schema["properties"].get(name).is_some();
                    for (name, field) in fields.iter().filter(|(name, _)| !known(name)) {
                        self.apply(rule, field).map_err(|reason| format!("{name}: {reason}"))?;
                    }
                    true
                }
                "propertyNames" => {
                    fields.keys().all(|name| self.apply(rule, &name.as_str().into()).is_ok())
                }
                "items" => {
                    elements.iter().try_for_each(|element| self.apply(rule, element))?;
                    true
                }
                "allOf" => {
                    list(rule).iter().try_for_each(|part| self.apply(part, value))?;
                    true
                }
                "oneOf" => {
                    let fits = |part: &&Value| self.apply(part, value).is_ok();
                    list(rule).iter().filter(fits).count() == 1
                }
                "if" => {
                    if self.apply(rule, value).is_ok() {
                        self.apply(&schema["then"], value)?;
                    } else if let Some(otherwise) = schema.get("else") {
                        self.apply(otherwise, value)?;
                    }
                    true
                }
                "$ref" => {
                    let pointer = rule.as_str().unwrap().strip_prefix('#').unwrap();
                    self.apply(self.0.pointer(pointer).unwrap(), value)?;
                    true
                }
                other => panic!("the schema uses {other}, which this check does not know"),
            };
            if !holds {
                return Err(format!("{value}: {keyword} {rule}"));
            }
        }
        Ok(())
    }
}

fn list(rule: &Value) -> &Vec<Value> {
    rule.as_array().unwrap()
}

fn is_a(value: &Value, name: &Value) -> bool {
    match name.as_str().unwrap() {
        "object" => value.is_object(),
        "array" => value.is_array(),
        "string" => value.is_string(),
        "boolean" => value.is_boolean(),
        "integer" => value.is_i64() || value.is_u64(),
        "null" => value.is_null(),
        other => panic!("no type: {other}"),
    }
}

fn matches(text: &str, pattern: &Value) -> bool {
    match pattern.as_str().unwrap() {
        "^OBJ_ATTR_" => text.starts_with("OBJ_ATTR_"),
        "^([0-9a-f]{2})*$" => {
            text.len().is_multiple_of(2)
                && text.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'))
        }
        other => panic!("an unknown pattern: {other}"),
    }
}
