namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>Runs seeds of a <see cref="JoinWorld"/>, and reports their failures.</summary>
internal static class JoinSeeds
{
    private const int MaxReportedFailures = 20;

    /// <summary>Fails the test if a seed fails. Returns how often each thing has happened.</summary>
    public static SortedDictionary<string, int> RunAll(int[] seeds, ITestOutputHelper output, Func<int, IEnumerable<KeyValuePair<string, int>>> run)
    {
        var totals = new SortedDictionary<string, int>(StringComparer.Ordinal);
        List<JoinFailure> failures = [];
        foreach (int seed in seeds.TakeWhile(_ => failures.Count < MaxReportedFailures))
        {
            try
            {
                foreach ((string what, int count) in run(seed))
                {
                    totals[what] = totals.GetValueOrDefault(what) + count;
                }
            }
            catch (JoinFailure failure)
            {
                // The other seeds still run: their failures may show the cause better.
                failures.Add(failure);
                output.WriteLine(failure.Message);
            }
        }

        output.WriteLine($"{seeds.Length} seeds: {string.Join(", ", totals.Select(total => $"{total.Value} {total.Key}"))}");
        if (failures.Count > 0)
        {
            output.WriteLine(failures[0].Trace);
            Assert.Fail($"{failures.Count} seeds fail, first {failures[0].Message}\n{failures[0].InnerException}");
        }

        return totals;
    }

    /// <summary>Fails the test unless a seed violates this rule.</summary>
    public static void FindViolation(IEnumerable<int> seeds, ITestOutputHelper output, Action<int> run, string violation)
    {
        int runs = 0;
        foreach (int seed in seeds)
        {
            runs++;
            try
            {
                run(seed);
            }
            catch (JoinFailure failure)
            {
                // A plant may also break another rule first.
                output.WriteLine($"run {runs}, seed {seed}: {failure.Violation}");
                if (failure.Violation.Contains(violation, StringComparison.Ordinal))
                {
                    return;
                }
            }
        }

        Assert.Fail($"'{violation}' was not found in {runs} runs");
    }
}
