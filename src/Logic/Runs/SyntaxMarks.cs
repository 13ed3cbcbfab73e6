using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Marks the keys of a plan whose new values are not valid in the format that their readers expect.</summary>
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
        ? MarksNewKeys && key.Value is not null && SyntaxBreak.FormatOfName(key.Key) is not (null or ValueFormat.Text)
        : key is { Change: PlannedChange.Changed } or { Change: PlannedChange.Forbidden, Value: not null }
            or { Intended: PlannedChange.Changed, Source: null };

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
        after ??= ByteString.Empty;
        if (before is null)
        {
            return SyntaxBreak.OfNewKey(key.Key, after.Span) is { } named ? key with { LooksInvalid = named } : key;
        }

        return SyntaxBreak.Of(key.Key, before.Memory, after.Memory) is { } broken
            ? key with { Breaks = broken.Format, IsUnchecked = broken.IsUnchecked }
            : key;
    }
}
