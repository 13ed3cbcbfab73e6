using System.Globalization;
using System.Text.RegularExpressions;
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

    private readonly Regex _timed;
    private long _timedBytes;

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
        _timed = new Regex($"(?:{pattern}(?x)\n)(?:\\Z|)", options | RegexOptions.NonBacktracking, timeout);
        States = (int)Math.Min(MaxStates, RepetitionCount().Matches(pattern).Aggregate(
            (double)pattern.Length, (states, count) => states * Math.Max(1, double.Parse(count.ValueSpan, CultureInfo.InvariantCulture))));
    }

    /// <summary>An upper bound for the states of the automaton. It assumes that each counted repetition repeats the whole expression.</summary>
    public int States { get; }

    /// <summary>The expression without a timeout: for short texts, and for the groups of a match that <see cref="Find"/> has found.</summary>
    public Regex Untimed => field ??= new Regex(_timed.ToString(), _timed.Options, Regex.InfiniteMatchTimeout);

    /// <summary>Returns the first match at or after <paramref name="start"/>, or null.</summary>
    /// <exception cref="EtcdException">The expression is too complex for a text of this length.</exception>
    public (int Index, int Length)? Find(ReadOnlySpan<char> text, int start = 0)
    {
        if (text.Length <= MaxUntimedWork / States)
        {
            return First(Untimed, text, start);
        }

        long before = GC.GetAllocatedBytesForCurrentThread();
        (int Index, int Length)? match;
        try
        {
            match = First(_timed, text, start);
        }
        catch (RegexMatchTimeoutException)
        {
            throw SearchPattern.TooSlow();
        }
        finally
        {
            _timedBytes += GC.GetAllocatedBytesForCurrentThread() - before;
        }

        return _timedBytes <= MaxTimedBytes ? match : throw SearchPattern.TooSlow();
    }

    private static (int Index, int Length)? First(Regex regex, ReadOnlySpan<char> text, int start)
    {
        Regex.ValueMatchEnumerator matches = regex.EnumerateMatches(text, start);
        return matches.MoveNext() ? (matches.Current.Index, matches.Current.Length) : null;
    }

    [GeneratedRegex(@"[0-9]+(?=,?\})", RegexOptions.CultureInvariant)]
    private static partial Regex RepetitionCount();
}
