using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// A key can have a megabyte, which no row or link may carry. The text of a long key therefore has a <em>mark</em>: an escape with
/// the length and the hash of its middle. A mark is resolved from the keys that pages hold, or else from the store. Thread-safe.
/// </summary>
internal static partial class LongKeys
{
    /// <summary>Keys have no mark if they take at most this length in an address.</summary>
    public const int MaxWholeBytes = 4096;

    /// <summary>A byte that is not text becomes %5CxNN.</summary>
    private const int MaxCharactersPerByte = 6;

    private const int StartBytes = 256;
    private const int EndBytes = 128;
    private const int HashBytes = 16;
    private const int ChangesPerRequest = 5000;

    /// <summary>The marks of the keys that were shown. An entry lives as long as its key is in use.</summary>
    private static readonly ConditionalWeakTable<byte[], Cut> Shown = [];

    /// <summary>Whether the text of a key has a mark. Servers and proxies limit an address, in which a byte can take several characters.</summary>
    public static bool IsLong(ReadOnlySpan<byte> key) => key.Length > MaxWholeBytes
        || (key.Length > MaxWholeBytes / MaxCharactersPerByte
            && Uri.EscapeDataString(KeyText.Whole(key)).Length - (2 * key.Count((byte)'/')) > MaxWholeBytes);

    /// <summary>The bytes of a long key that its mark stands for. Neither end splits a character.</summary>
    public static Range MiddleOf(ReadOnlySpan<byte> key) => StartOfCharacter(key, StartBytes)..StartOfCharacter(key, key.Length - EndBytes);

    public static string MarkOf(ReadOnlySpan<byte> middle)
    {
        string hash = Convert.ToHexStringLower(SHA256.HashData(middle), 0, HashBytes);
        return string.Create(CultureInfo.InvariantCulture, $@"\…({middle.Length}-more-bytes-{hash})");
    }

    /// <summary>Returns the mark of a long key. It can be resolved as long as the caller keeps this array.</summary>
    public static string Remember(byte[] key) => Shown.GetValue(key, static key => new Cut(MarkOf(key.AsSpan(MiddleOf(key))), MiddleOf(key))).Mark;

    /// <summary>Returns the mark at the start of the text; null if there is none.</summary>
    public static string? MarkAt(string text, int start) => AnchoredMark().Match(text, start) is { Success: true } mark ? mark.Value : null;

    /// <summary>Returns the bytes that a mark stands for; null if no key in use has it.</summary>
    public static ReadOnlyMemory<byte>? Recall(string mark) =>
        Shown.FirstOrDefault(entry => entry.Value.Mark == mark) is ({ } key, var cut) ? key.AsMemory(cut.Middle) : default(ReadOnlyMemory<byte>?);

    public static bool HasMark(string text) => AnyMark().IsMatch(text);

    /// <summary>
    /// Finds the bytes that the mark in a text stands for, with the caller's permissions. Deleted keys are found until they
    /// are compacted. The text can be parsed as long as the caller keeps the result.
    /// </summary>
    /// <param name="text">A text for which <see cref="HasMark"/> holds.</param>
    /// <returns>Null if no key has the mark.</returns>
    /// <exception cref="Shared.Errors.EtcdException">The keys cannot be read.</exception>
    public static async Task<ReadOnlyMemory<byte>?> FindAsync(string text, IChangeLogService changes, CallContext call)
    {
        Match mark = AnyMark().Match(text);
        if (Recall(mark.Value) is { } known)
        {
            return known;
        }

        byte[] start = KeyText.Parse(text[..mark.Index]);
        long length = start.Length + long.Parse(mark.Groups["length"].ValueSpan, CultureInfo.InvariantCulture);
        ChangesQuery? query = new(start, ChangesPerRequest);

        // The changes of one key share its memory, so each key is hashed once.
        HashSet<ReadOnlyMemory<byte>> tried = [];
        while (query is not null)
        {
            ChangeListPage page = await changes.ListAsync(query, call);
            foreach (ReadOnlyMemory<byte> key in page.Changes.Select(static change => change.Key).Where(key => key.Length >= length))
            {
                call.Cancellation.ThrowIfCancellationRequested();
                if (tried.Add(key) && MarkOf(key.Span[start.Length..(int)length]) == mark.Value)
                {
                    byte[] middle = key[start.Length..(int)length].ToArray();
                    Shown.Add(middle, new Cut(mark.Value, Range.All));
                    return middle;
                }
            }

            query = page.Next is null ? null : query with { Before = page.Next };
        }

        return null;
    }

    private static int StartOfCharacter(ReadOnlySpan<byte> key, int at)
    {
        int start = at;
        while (start > at - 3 && (key[start] & 0xc0) == 0x80)
        {
            start--;
        }

        return start;
    }

    [GeneratedRegex(@"\G\\…\([0-9]{1,10}-more-bytes-[0-9a-f]{32}\)")]
    private static partial Regex AnchoredMark();

    // An even number of backslashes stands for backslashes of the key.
    [GeneratedRegex(@"\\…(?<=(^|[^\\])(\\\\)*\\…)\((?<length>[0-9]{1,10})-more-bytes-[0-9a-f]{32}\)", RegexOptions.ExplicitCapture)]
    private static partial Regex AnyMark();

    private sealed record Cut(string Mark, Range Middle);
}
