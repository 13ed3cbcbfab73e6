using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using WebEtcd.Logic.Formatting.Kubernetes;

namespace WebEtcd.Logic.Repeats;

/// <summary>How the last versions of a key differ. It contains names of fields, but no values.</summary>
/// <param name="Versions">Number of versions that were compared.</param>
/// <param name="IsUnchanged">Several versions were compared, and all have the same bytes.</param>
public sealed record Repeat(int Versions, bool IsUnchanged)
{
    /// <summary>Most fields that are named.</summary>
    public const int MaxFields = 5;

    private const int MaxNameLength = 120;

    private static readonly JsonDocumentOptions JsonOptions = new() { MaxDepth = KubernetesObject.MaxLevels, AllowDuplicateProperties = false };

    /// <summary>The first changed fields of JSON or of a Kubernetes object, such as <c>data.last-sync</c>; empty for other values.</summary>
    public IReadOnlyList<string> Fields { get; init; } = [];

    /// <summary>Number of all changed fields.</summary>
    public int FieldCount { get; init; }

    /// <summary>The controller that probably wrote a Kubernetes object, by its managed fields; null if they do not tell.</summary>
    public string? Controller { get; init; }

    /// <param name="values">At least one value, newest first.</param>
    internal static Repeat Of(IReadOnlyList<ReadOnlyMemory<byte>> values)
    {
        bool isUnchanged = values.Count > 1 && values.All(value => value.Span.SequenceEqual(values[0].Span));
        var repeat = new Repeat(values.Count, isUnchanged);
        try
        {
            JsonObject[] documents = [.. values.Select(Decode).OfType<JsonObject>()];
            if (documents.Length < values.Count)
            {
                return repeat;
            }

            IReadOnlyList<FieldPath> fields = ChangedFields.Of(documents);
            return repeat with
            {
                Fields = [.. fields.Take(MaxFields).Select(static field => Shorten(field.ToString()))],
                FieldCount = fields.Count,
                Controller = ManagedFields.ProbableManager(documents[0], fields) is { } manager ? Shorten(manager) : null,
            };
        }
        catch (Exception error) when (
            error is JsonException or InvalidProtocolBufferException or InvalidDataException or InvalidOperationException or ArgumentException)
        {
            // Damaged JSON is partly noticed only when its texts are read.
            return repeat;
        }
    }

    private static JsonObject? Decode(ReadOnlyMemory<byte> value)
    {
        if (KubernetesEnvelope.Open(value) is { } envelope)
        {
            return new KubernetesObject(envelope) is { IsKnown: true } stored ? stored.Content : null;
        }

        ReadOnlySpan<byte> text = value.Span.StartsWith("\uFEFF"u8) ? value.Span[3..] : value.Span;
        return text.TrimStart(" \t\r\n"u8) is [(byte)'{', ..] ? JsonNode.Parse(text, documentOptions: JsonOptions) as JsonObject : null;
    }

    private static string Shorten(string name) =>
        name.Length <= MaxNameLength ? name : name[..(char.IsHighSurrogate(name[MaxNameLength - 1]) ? MaxNameLength - 1 : MaxNameLength)] + "…";
}
