namespace WebEtcd.Logic.Formatting;

/// <summary>The names of languages in the scripts that colour values.</summary>
internal static class SyntaxLanguage
{
    /// <summary>Returns the language that colours the value; null for plain text.</summary>
    /// <param name="format">The format in which the value is shown.</param>
    /// <param name="valueFormat">The format of the value itself. Its language is used if the value is shown as text.</param>
    public static string? Of(ValueFormat format, ValueFormat valueFormat) => format switch
    {
        ValueFormat.Json => "json",
        ValueFormat.Kubernetes or ValueFormat.Yaml => "yaml",
        ValueFormat.Toml => "toml",
        ValueFormat.Xml => "xml",
        ValueFormat.Pem => "facts",
        ValueFormat.Text when valueFormat == ValueFormat.Pem => "pem",
        ValueFormat.Text when valueFormat is not (ValueFormat.Text or ValueFormat.Kubernetes) => Of(valueFormat, valueFormat),
        _ => null,
    };

    /// <summary>Returns the name of a format that pages show.</summary>
    public static string Name(ValueFormat format) => format switch
    {
        ValueFormat.Json => "JSON",
        ValueFormat.Pem => "PEM",
        ValueFormat.Yaml or ValueFormat.Kubernetes => "YAML",
        ValueFormat.Toml => "TOML",
        ValueFormat.Xml => "XML",
        _ => format.ToString(),
    };
}
