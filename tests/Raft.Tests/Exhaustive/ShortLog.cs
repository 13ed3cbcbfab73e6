namespace WebEtcd.Raft.Tests;

/// <summary>The model of a log: one digit for the term of each entry.</summary>
internal sealed class ShortLog(string digits)
{
    /// <summary>The 70 logs of up to four entries with the terms 1 to 4.</summary>
    public static readonly ShortLog[] All =
    [
        .. from length in Enumerable.Range(0, 5)
           from word in Cases.Words("1234", length)
           where word.SequenceEqual(word.Order())
           select new ShortLog(word),
    ];

    public ulong[] Terms { get; } = [.. digits.Select(digit => (ulong)(digit - '0'))];

    public ulong Last => (ulong)Terms.Length;

    /// <summary>The logs that can exist beside this one: an entry in both has the same entries before it.</summary>
    public ShortLog[] Peers => field ??=
        [.. All.Where(other => Terms.Zip(other.Terms).Count(pair => pair.First == pair.Second) == (int)Shared(other))];

    private Entry[] Content => field ??= Entries.Of(1, Terms);

    public ulong TermAt(ulong index) => index == 0 ? 0 : Terms[index - 1];

    public bool Has(ulong index, ulong term) => index <= Last && TermAt(index) == term;

    /// <summary>The index up to which both logs are equal.</summary>
    public ulong Shared(ShortLog other) => (ulong)Terms.AsSpan().CommonPrefixLength(other.Terms);

    public Entry[] UpTo(ulong index) => Content[..(int)index];

    public Entry[] After(ulong index) => Content[(int)index..];

    public bool IsAsRecentAs(ShortLog other) => (TermAt(Last), Last).CompareTo((other.TermAt(other.Last), other.Last)) >= 0;

    /// <summary>The last entry with at most this index and this term. Terms never fall, so it suffices to count.</summary>
    public ulong Hint(ulong index, ulong term) => (ulong)Content.Count(entry => entry.Index <= index && entry.Term <= term);

    public override string ToString() => $"[{digits}]";
}
