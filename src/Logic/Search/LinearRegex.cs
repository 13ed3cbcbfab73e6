using System.Globalization;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Search;

/// <summary>
/// An expression for the linear engine, which has a fault: with a timeout, and once its automaton is very large, it gives up silently after 1,000
/// characters. So only texts that can take long get the timeout. Not thread-safe.
/// </summary>
internal sealed partial class LinearRegex(Regex timed, int mostStates)
{
    // Characters × states. This takes a few seconds at the most.
    private const int MaxUntimedWork = 30_000_000;

    private Regex? _untimed;

    /// <summary>An upper bound for the states of the automaton. It assumes that each counted repetition repeats the whole expression.</summary>
    public int States { get; } = (int)Math.Min(
        mostStates,
        RepetitionCount().Matches(timed.ToString()).Aggregate(
            (double)timed.ToString().Length, (states, count) => states * Math.Max(1, double.Parse(count.ValueSpan, CultureInfo.InvariantCulture))));

    public Regex For(ReadOnlySpan<char> text) =>
        text.Length > MaxUntimedWork / States ? timed : _untimed ??= new Regex(timed.ToString(), timed.Options, Regex.InfiniteMatchTimeout);

    [GeneratedRegex(@"[0-9]+(?=,?\})", RegexOptions.CultureInvariant)]
    private static partial Regex RepetitionCount();
}
