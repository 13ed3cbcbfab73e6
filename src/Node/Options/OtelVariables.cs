namespace WebEtcd.Node.Options;

/// <summary>Reads <c>OTEL_*</c> variables, and collects the warnings about ignored ones. An empty variable counts as unset.</summary>
internal sealed class OtelVariables(IReadOnlyDictionary<string, string?> env)
{
    public const string ForAllSignals = "OTEL_EXPORTER_OTLP_";
    private const string ForTraces = "OTEL_EXPORTER_OTLP_TRACES_";

    private readonly List<string> _warnings = [];

    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>The two names of an exporter's setting, by precedence.</summary>
    public static string[] NamesOfExporter(string suffix) => [ForTraces + suffix, ForAllSignals + suffix];

    public OtelVariable? Find(string name) => env.GetValueOrDefault(name)?.Trim() is { Length: > 0 } value ? new(name, value) : null;

    public OtelVariable? FindOfExporter(string suffix) => Find(ForTraces + suffix) ?? Find(ForAllSignals + suffix);

    /// <summary>Returns the first valid value. An invalid one gets a warning and counts as unset, as the specification asks.</summary>
    /// <param name="parse">Returns null for an invalid text.</param>
    /// <param name="form">The valid values, for the warning.</param>
    public T? FindValid<T>(string[] names, Func<string, T?> parse, string form)
        where T : struct
    {
        foreach (OtelVariable variable in names.Select(Find).OfType<OtelVariable>())
        {
            if (parse(variable.Value) is { } value)
            {
                return value;
            }

            Warn($"ignores {variable.Name}, which must be {form}");
        }

        return null;
    }

    public void Warn(string predicate) => _warnings.Add($"Distributed tracing {predicate}.");
}

/// <summary>A variable that is set. Not a record, whose text would contain a secret value.</summary>
internal sealed class OtelVariable(string name, string value)
{
    public string Name => name;

    public string Value => value;

    public bool Is(string word) => value.Equals(word, StringComparison.OrdinalIgnoreCase);
}
