using System.Text;
using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Search;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Plans to replace a text in many values. Reads with the rights of the user, and writes nothing.</summary>
/// <param name="keys">Reads values with their secrets.</param>
internal sealed class ReplacePlanner(IKeyValueService keys, KeyRules rules, Ledger ledger)
{
    private const int KeysPerRead = 32;

    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(10);
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <param name="mostBytes">Limits the size of all new values.</param>
    /// <exception cref="EtcdException">The replacement is invalid or too slow, the keys cannot be read, or the new values are too large.</exception>
    public async Task<BulkPlan> PlanAsync(ReplaceSearch search, int mostBytes, CallContext call)
    {
        ReplaceAction wanted = search.Action;
        Grant.Expect(wanted.IsPattern ? WorkKind.PatternBytes : 0);
        TextReplacer replacer = await ledger.Threads.RunLongAsync(
            () => new TextReplacer(wanted.Find, wanted.Replacement, wanted.IsPattern, wanted.MatchesCase, TimeLimit)
            {
                MatchesWholeWords = wanted.WholeWords,
            },
            call.Cancellation);
        KeyReader reader = new(keys, search.Revision);
        List<PlannedKey> planned = [];
        List<byte[]> binary = [];
        HashSet<WordChange> known = [];
        int bytesLeft = mostBytes;
        int PlanKeys(IEnumerable<KeyValue> pairs)
        {
            foreach (KeyValue kv in pairs)
            {
                if (!KeyText.IsText(kv.Value.Span))
                {
                    binary.Add(kv.Key.ToByteArray());
                }
                else if (PlanKey(kv, replacer, known, bytesLeft, mostBytes, call.Cancellation) is { } key)
                {
                    planned.Add(key);
                    bytesLeft -= key.Key.Length + key.ValueBytes;
                }
            }

            return planned.Count;
        }

        async Task PlanChunkAsync(byte[][] names)
        {
            List<KeyValue?> pairs;
            try
            {
                pairs = await reader.ReadAsync(names, static kv => kv, call);
            }
            catch (EtcdException error) when (error.Error.Code == StatusCode.ResourceExhausted && names.Length > 1)
            {
                // The values do not fit into one response.
                foreach (byte[] name in names)
                {
                    await PlanChunkAsync([name]);
                }

                return;
            }

            await ledger.Threads.RunLongAsync(() => PlanKeys(pairs.OfType<KeyValue>()), call.Cancellation);
        }

        foreach (byte[][] chunk in search.Names.Chunk(KeysPerRead))
        {
            await PlanChunkAsync(chunk);
        }

        RunAction action = search.Action.WholeWords ? new() { ReplaceWords = search.Action } : new() { Replace = search.Action };
        return new BulkPlan(RunKind.Replace, reader.Revision, planned)
        {
            Action = action,
            HasHiddenKeys = search.IsPartial,
            Search = search.Extent with { Binary = binary },
        };
    }

    /// <summary>Returns null for a value that stays as it is.</summary>
    private PlannedKey? PlanKey(
        KeyValue kv, TextReplacer replacer, HashSet<WordChange> known, int bytesLeft, int mostBytes, CancellationToken cancellation)
    {
        byte[] key = kv.Key.ToByteArray();
        string before = kv.Value.ToStringUtf8();
        WordChanges words = new(before);
        long fittingBytes = rules.MostWrittenBytes - key.Length;
        string? after = replacer.Replace(before, (int)Math.Max(Math.Min(bytesLeft, fittingBytes), before.Length), words, cancellation);
        if (after == before)
        {
            return null;
        }

        if (after is null ? fittingBytes <= bytesLeft : Encoding.UTF8.GetByteCount(after) > fittingBytes)
        {
            throw new EtcdException(EtcdErrors.RequestTooLarge with
            {
                Detail = $"{KeyText.Format(key)} would be larger than the {rules.MostWrittenBytes} bytes that this server takes "
                    + "(--max-request-bytes). Nothing was written.",
            });
        }

        if (after is null || key.Length + Encoding.UTF8.GetByteCount(after) > bytesLeft)
        {
            throw SearchPattern.Invalid($"The new values take more than {Units.Bytes(mostBytes)}. Replace the text folder by folder.");
        }

        ByteString value = UnsafeByteOperations.UnsafeWrap(BytesOf(after, key));
        (ByteString? shownBefore, ByteString? shownAfter) = HiddenPair.Of(key, kv.Value, value, isReplacement: true);
        FormatBreak? broken = SyntaxBreak.Of(key, kv.Value.Memory, value.Memory);
        return new PlannedKey(key, PlannedChange.Changed, kv.ModRevision, value.Length)
        {
            Value = value,
            CurrentLease = kv.Lease,
            Breaks = broken?.Format,
            IsUnchecked = broken is { IsUnchecked: true },
            Words = words.Take(TextIfHidden(kv.Value, shownBefore!), TextIfHidden(value, shownAfter!), known),
        }.ForbiddenUnless(rules.MayPut(key));
    }

    private static string? TextIfHidden(ByteString value, ByteString shown) =>
        shown.Equals(value) ? null : HiddenValue.WithoutHashes(shown.ToStringUtf8());

    private static byte[] BytesOf(string text, byte[] key)
    {
        try
        {
            return StrictUtf8.GetBytes(text);
        }
        catch (EncoderFallbackException)
        {
            throw SearchPattern.Invalid($"The pattern matches only half of a character in {KeyText.Format(key)}, such as an emoji.");
        }
    }
}
