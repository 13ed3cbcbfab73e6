using System.Text;
using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Marks the keys of a plan whose new values are not valid JSON, YAML, TOML or XML, although their readers expect that.</summary>
/// <param name="keys">Reads values with their secrets, and keeps none.</param>
internal sealed class SyntaxMarks(IKeyValueService keys, Ledger ledger)
{
    private const int KeysPerRead = 32;

    /// <summary>Whether new keys are checked too. Only a dry run shows their marks.</summary>
    public bool MarksNewKeys { get; init; } = true;

    /// <summary>Sets <see cref="PlannedKey.Breaks"/> and <see cref="PlannedKey.LooksInvalid"/>.</summary>
    /// <exception cref="EtcdException">The values cannot be read.</exception>
    public async Task<BulkPlan> AddToAsync(BulkPlan plan, CallContext call)
    {
        // A replacement has checked its values while it made them.
        if (plan.Kind == RunKind.Replace)
        {
            return plan;
        }

        PlannedKey[] marked = [.. plan.Keys];
        KeyReader current = new(keys, plan.Revision);
        KeyReader sources = plan.RestoredRevision is { } restored ? new(keys, restored) : current;
        foreach (int[] chunk in Enumerable.Range(0, marked.Length).Where(i => IsChecked(marked[i])).Chunk(KeysPerRead))
        {
            PlannedKey[] checkedKeys = await ledger.ReadAsync(() => MarkAsync([.. chunk.Select(i => marked[i])], current, sources, call), call);
            foreach ((int i, PlannedKey key) in chunk.Zip(checkedKeys))
            {
                marked[i] = key;
            }
        }

        return plan.With(marked);
    }

    // A caller who may only read sees the marks of a file too, as in the plan of a pull request.
    private bool IsChecked(PlannedKey key) => key.ModRevision == 0
        ? MarksNewKeys && key.Value is not null && FormatOfName(key.Key) is not null
        : key.Change == PlannedChange.Changed || key is { Change: PlannedChange.Forbidden, Value: not null };

    private async Task<PlannedKey[]> MarkAsync(PlannedKey[] chunk, KeyReader current, KeyReader sources, CallContext call)
    {
        Queue<ByteString?> before = await ReadAsync(current, chunk.Where(key => key.ModRevision > 0).Select(key => key.Key), call);
        Queue<ByteString?> after = await ReadAsync(sources, chunk.Where(key => key.Value is null).Select(key => key.Source ?? key.Key), call);
        (PlannedKey Key, ByteString? Before, ByteString? After)[] changes =
            [.. chunk.Select(key => (key, key.ModRevision > 0 ? before.Dequeue() : null, key.Value ?? after.Dequeue()))];
        return await ledger.InterpretAsync(() => Array.ConvertAll(changes, change => Mark(change.Key, change.Before, change.After)), call);
    }

    private static async Task<Queue<ByteString?>> ReadAsync(KeyReader reader, IEnumerable<byte[]> names, CallContext call)
    {
        long bytes = 0;
        ByteString ValueOf(KeyValue kv)
        {
            Grant.Expect(bytes += kv.Value.Length);
            return kv.Value;
        }

        return new Queue<ByteString?>(await reader.ReadAsync([.. names], ValueOf, call));
    }

    private static PlannedKey Mark(PlannedKey key, ByteString? before, ByteString? after)
    {
        string text = after?.ToStringUtf8() ?? "";
        ValueFormat? named = FormatOfName(key.Key);
        if (before is null)
        {
            return named is { } expected && ProblemOf(text, expected) is { IsUnchecked: false } ? key with { LooksInvalid = named } : key;
        }

        // The name knows more than the content: JSON is YAML too, and one line of YAML looks like any text.
        string old = before.ToStringUtf8();
        ValueFormat? format = named is { } byName && ProblemOf(old, byName) is null ? byName : FormatOfContent(key.Key, before);
        return format is { } known && SyntaxBreak.Of(old, text, known) is not null
            ? key with { Breaks = known, IsUnchecked = SyntaxBreak.IsUnchecked(text, known) }
            : key;
    }

    private static TextProblem? ProblemOf(string text, ValueFormat format) => DraftCheck.Of(text.TrimStart('\uFEFF'), format, isLenient: true);

    private static ValueFormat? FormatOfName(byte[] key) => ExtensionOf(key) switch
    {
        ".JSON" => ValueFormat.Json,
        ".YAML" or ".YML" => ValueFormat.Yaml,
        ".TOML" => ValueFormat.Toml,
        ".XML" => ValueFormat.Xml,
        _ => null,
    };

    private static ValueFormat? FormatOfContent(byte[] key, ByteString value) => ValueText.Suggest(value.Memory) switch
    {
        // Such a file is valid TOML by chance, while all its values are numbers or have quotes.
        ValueFormat.Toml when ExtensionOf(key) is ".PROPERTIES" or ".ENV" or ".INI" => null,
        ValueFormat.Kubernetes => ValueFormat.Json,
        (ValueFormat.Json or ValueFormat.Yaml or ValueFormat.Toml or ValueFormat.Xml) and var format => format,
        _ => null,
    };

    private static string ExtensionOf(ReadOnlySpan<byte> key) =>
        key.LastIndexOf((byte)'.') is >= 0 and int dot ? Encoding.Latin1.GetString(key[dot..]).ToUpperInvariant() : "";
}
