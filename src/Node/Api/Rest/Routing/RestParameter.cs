using Microsoft.OpenApi;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Routing;

/// <summary>A parameter of a route. Its handler reads the value from the <see cref="RestCall"/>, which keeps the bytes exact.</summary>
/// <param name="Example">A text, a long or a bool.</param>
internal sealed record RestParameter(string Name, ParameterLocation Place, JsonSchemaType Type, string Description, object? Example = null)
{
    public const string StreamTimeout = "Ends the stream after this many seconds. This page shows a stream only when it has ended.";

    private const string KeyInPath = "The key. Slashes need no encoding, but #, ? and % do; any byte may be written as %XX. "
        + "A leading slash makes a different key: pass such a key in the 'key' query parameter.";

    public static RestParameter Prefix { get; } = Flag("prefix", "Selects all keys that begin with the key.");

    public static RestParameter Cursor { get; } = Text("cursor", "'next' of the previous page.");

    public static RestParameter RevisionOrTime { get; } =
        Text("revision", "Reads at this revision or time: 1h30m ago, 14:00, or 2030-01-31T14:00. UTC unless a zone is given.");

    public static RestParameter ChangedKey { get; } =
        QueryKey("Only changes of this key; with 'prefix', of all keys that begin with it. By default, of all keys.");

    public static RestParameter QueryFolder { get; } = QueryKey("The folder, if it does not fit into a path. By default, the whole store.");

    public static RestParameter Note { get; } =
        Header(ChangeNote.Header, $"Why the change is made: one line of at most {ChangeNote.MaxBytes} bytes in UTF-8, raw or percent-encoded.");

    public bool IsRequired { get; init; } = Place == ParameterLocation.Path;

    /// <summary>The texts that the parameter can have; none if it can have any.</summary>
    public IReadOnlyList<string> Values { get; private init; } = [];

    public long? Minimum { get; private init; }

    public long? Maximum { get; private init; }

    public static RestParameter PathKey(string example = "config/app", string description = KeyInPath) =>
        new(RestCall.KeyParameter, ParameterLocation.Path, JsonSchemaType.String, description, example);

    public static RestParameter PathFolder(string example = "config/") =>
        PathKey(example, "The folder. A missing trailing slash is added.");

    public static RestParameter PathId(string description) => new("id", ParameterLocation.Path, JsonSchemaType.String, description);

    public static RestParameter QueryKey(string description, string? example = null) => Text(RestCall.KeyParameter, description, example);

    public static RestParameter Flag(string name, string description, bool? example = null) =>
        new(name, ParameterLocation.Query, JsonSchemaType.Boolean, description, example);

    public static RestParameter Text(string name, string description, string? example = null) =>
        new(name, ParameterLocation.Query, JsonSchemaType.String, description, example);

    public static RestParameter Choice(string name, string description, params IEnumerable<string> values) =>
        Text(name, description) with { Values = [.. values] };

    public static RestParameter Number(string name, string description, long? example = null) =>
        new(name, ParameterLocation.Query, JsonSchemaType.Integer, description, example);

    public static RestParameter Header(string name, string description) =>
        new(name, ParameterLocation.Header, JsonSchemaType.String, description);

    public RestParameter Within(long minimum, long? maximum = null) => this with { Minimum = minimum, Maximum = maximum };
}
