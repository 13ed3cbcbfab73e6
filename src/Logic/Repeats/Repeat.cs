using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Repeats;

/// <summary>How the last versions of a key differ. It contains names of fields, but no values.</summary>
/// <param name="Versions">Number of versions that were compared.</param>
/// <param name="IsUnchanged">Several versions were compared, and all have the same bytes.</param>
public sealed record Repeat(int Versions, bool IsUnchanged)
{
    /// <summary>Most fields that are named.</summary>
    public const int MaxFields = 5;

    internal const int MaxNameLength = 120;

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
        return Interpretation.Run(() => WithFields(repeat, values), _ => repeat);
    }

    private static Repeat WithFields(Repeat repeat, IReadOnlyList<ReadOnlyMemory<byte>> values)
    {
        List<JsonDocument> documents = [];
        try
        {
            documents.AddRange(values.Select(Decode).OfType<JsonDocument>());
            if (documents.Count < values.Count)
            {
                return repeat;
            }

            ValueBudget.NextValue();
            IReadOnlyList<FieldPath> fields = ChangedFields.Of([.. documents.Select(static document => document.RootElement)], out FieldPath root);
            return repeat with
            {
                Fields = [.. fields.Take(MaxFields).Select(static field => Shorten(field.ToString()))],
                FieldCount = fields.Count,
                Controller = ManagedFields.ProbableManager(documents[0].RootElement, root, fields) is { } manager ? Shorten(manager) : null,
            };
        }
        catch (Exception error) when (error is InvalidProtocolBufferException or InvalidDataException)
        {
            return repeat;
        }
        finally
        {
            documents.ForEach(static document => document.Dispose());
        }
    }

    private static JsonDocument? Decode(ReadOnlyMemory<byte> value)
    {
        ValueBudget.NextValue();
        if (KubernetesEnvelope.Open(value) is { } envelope)
        {
            return new KubernetesObject(envelope) is { IsKnown: true } stored ? KubernetesObject.ToDocument(stored.Content) : null;
        }

        ReadOnlyMemory<byte> text = TextMarks.Strip(value);
        return text.Span.TrimStart(" \t\r\n"u8) is [(byte)'{', ..] ? ValueTrees.Document(text) : null;
    }

    private static string Shorten(string name) => CutText.Of(name, MaxNameLength);
}
