using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Logic.Search;

/// <summary>A user's expression for the linear engine, which avoids the faults of that engine. Not thread-safe.</summary>
internal sealed partial class LinearRegex
{
    // A short expression such as ((a{1000}){1000}) can have a huge automaton. The engine counts five times as much if there is an anchor.
    private const int MaxStates = 20_000;
    private const int AnchorFactor = 5;

    // Characters × states. This takes a few seconds at the most.
    private const int MaxUntimedWork = 30_000_000;

    // The engine builds a DFA while it reads, and continues with an NFA once the DFA is full. It has allocated 50 MB or more by then.
    // With a timeout, the NFA reads only 1,000 characters and then reports what it has found so far, without an error.
    // The engine does not show its mode. So its allocations are counted, and must stay far below that.
    private const int MaxTimedBytes = 10_000_000;

    // What a character adds to the automaton of a short expression if it leads to a new state.
    private const int BytesPerCharacter = 1024;

    // Only a timeout stops the engine, which keeps its automaton. So with a small grant it runs in slices, and is measured between them.
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(100);

    private readonly long _grantBytes = Math.Min(Grant.Current?.Bytes ?? long.MaxValue, WorkKind.PatternBytes);
    private readonly TimeSpan _timeout;
    private readonly Regex _timed;
    private long _timedBytes;
    private long _allBytes;

    /// <exception cref="ArgumentException">The expression is invalid.</exception>
    /// <exception cref="NotSupportedException">The expression is too large, or needs backtracking.</exception>
    public LinearRegex(string pattern, bool matchesCase, TimeSpan timeout)
    {
        // An error must quote what the user has typed.
        RegexOptions options = RegexOptions.CultureInvariant | (matchesCase ? RegexOptions.None : RegexOptions.IgnoreCase);
        _ = new Regex(pattern, options);

        // The optional anchor changes no match. Without an anchor, an expression that ends like .+ takes a kilobyte for each character.
        // Without \Z, the engine uses a faster loop that reads a character twice when it checks the timeout, and can skip the last one.
        // The line break ends a comment, and (?x) makes it mean nothing else.
        AppContext.SetData("REGEX_NONBACKTRACKING_MAX_AUTOMATA_SIZE", MaxStates * AnchorFactor);
        _timed = new Regex($"(?:{pattern}(?x)\n)(?:\\Z|)", options | RegexOptions.NonBacktracking, IsLimited ? Slice : timeout);
        _timeout = timeout;
        States = (int)Math.Min(MaxStates, RepetitionCount().Matches(pattern).Aggregate(
            (double)pattern.Length, (states, count) => states * Math.Max(1, double.Parse(count.ValueSpan, CultureInfo.InvariantCulture))));
    }

    /// <summary>An upper bound for the states of the automaton. It assumes that each counted repetition repeats the whole expression.</summary>
    public int States { get; }

    /// <summary>The expression without a timeout: for short texts, and for the groups of a match that <see cref="Find"/> has found.</summary>
    public Regex Untimed => field ??= new Regex(_timed.ToString(), _timed.Options, Regex.InfiniteMatchTimeout);

    /// <summary>Whether the automaton could outgrow the grant.</summary>
    private bool IsLimited => _grantBytes < WorkKind.PatternBytes;

    /// <summary>Returns the first match at or after <paramref name="start"/>, or null.</summary>
    /// <exception cref="EtcdException">The expression is too complex for a text of this length, or for its grant.</exception>
    public (int Index, int Length)? Find(ReadOnlySpan<char> text, int start = 0)
    {
        // Nothing stops an untimed search, so its text must be short enough for the rest of the grant.
        long untimedCharacters = Math.Min(MaxUntimedWork / States, IsLimited ? (_grantBytes - _allBytes) / BytesPerCharacter : int.MaxValue);
        bool isTimed = text.Length > untimedCharacters;
        if (!isTimed && !IsLimited)
        {
            return First(Untimed, text, start);
        }

        Regex regex = isTimed ? _timed : Untimed;
        long startedAt = isTimed ? Stopwatch.GetTimestamp() : 0;
        while (true)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            bool hasEnded = TryFirst(regex, text, start, out (int Index, int Length)? match);
            long bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            _timedBytes += isTimed ? bytes : 0;
            _allBytes += bytes;
            if (IsLimited && (_allBytes > _grantBytes || _timedBytes > MaxTimedBytes))
            {
                throw SearchPattern.Invalid(
                    "This expression needs more memory than the member has free. Make it simpler, or give the member more memory.");
            }

            if (_timedBytes > MaxTimedBytes || (!hasEnded && (!IsLimited || Stopwatch.GetElapsedTime(startedAt) >= _timeout)))
            {
                throw SearchPattern.TooSlow();
            }

            if (hasEnded)
            {
                return match;
            }
        }
    }

    /// <summary>Returns false after the timeout.</summary>
    private static bool TryFirst(Regex regex, ReadOnlySpan<char> text, int start, out (int Index, int Length)? match)
    {
        try
        {
            match = First(regex, text, start);
            return true;
        }
        catch (RegexMatchTimeoutException)
        {
            match = null;
            return false;
        }
    }

    private static (int Index, int Length)? First(Regex regex, ReadOnlySpan<char> text, int start)
    {
        Regex.ValueMatchEnumerator matches = regex.EnumerateMatches(text, start);
        return matches.MoveNext() ? (matches.Current.Index, matches.Current.Length) : null;
    }

    [GeneratedRegex(@"[0-9]+(?=,?\})", RegexOptions.CultureInvariant)]
    private static partial Regex RepetitionCount();
}
