using System.Globalization;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Search;

/// <summary>A user's expression for the linear engine, which avoids two faults of that engine. Not thread-safe.</summary>
internal sealed partial class LinearRegex
{
    // A short expression such as ((a{1000}){1000}) can have a huge automaton. The engine counts five times as much if there is an anchor.
    private const int MaxStates = 20_000;
    private const int AnchorFactor = 5;

    // Characters × states. This takes a few seconds at the most.
    private const int MaxUntimedWork = 30_000_000;

    private readonly Regex _timed;
    private Regex? _untimed;

    /// <exception cref="ArgumentException">The expression is invalid.</exception>
    /// <exception cref="NotSupportedException">The expression is too large, or needs backtracking.</exception>
    public LinearRegex(string pattern, bool matchesCase, TimeSpan timeout)
    {
        // An error must quote what the user has typed.
        RegexOptions options = RegexOptions.CultureInvariant | (matchesCase ? RegexOptions.None : RegexOptions.IgnoreCase);
        _ = new Regex(pattern, options);

        // Without an anchor, an expression that ends like .+ takes a kilobyte for each character of its match. This anchor changes no match.
        // The line break ends a comment, and (?x) makes it mean nothing else.
        AppContext.SetData("REGEX_NONBACKTRACKING_MAX_AUTOMATA_SIZE", MaxStates * AnchorFactor);
        _timed = new Regex($"(?:{pattern}(?x)\n)(?:\\A|)", options | RegexOptions.NonBacktracking, timeout);
        States = (int)Math.Min(MaxStates, RepetitionCount().Matches(pattern).Aggregate(
            (double)pattern.Length, (states, count) => states * Math.Max(1, double.Parse(count.ValueSpan, CultureInfo.InvariantCulture))));
    }

    /// <summary>An upper bound for the states of the automaton. It assumes that each counted repetition repeats the whole expression.</summary>
    public int States { get; }

    /// <summary>
    /// With a timeout, and once its automaton is very large, the engine gives up silently after 1,000 characters.
    /// So only a text that can take long gets the timeout.
    /// </summary>
    public Regex For(ReadOnlySpan<char> text) =>
        text.Length > MaxUntimedWork / States ? _timed : _untimed ??= new Regex(_timed.ToString(), _timed.Options, Regex.InfiniteMatchTimeout);

    [GeneratedRegex(@"[0-9]+(?=,?\})", RegexOptions.CultureInvariant)]
    private static partial Regex RepetitionCount();
}
