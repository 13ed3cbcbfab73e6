using System.Globalization;

namespace WebEtcd.StateMachine.Tests.Watch;

public sealed class WatchModelTests(ITestOutputHelper output)
{
    private const string SeedsVariable = "WEBETCD_WATCH_SEEDS";

    /// <summary>Seeds to run, as "from-to". The default is for every build; set more for a long run, or one seed to repeat it.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Random_actions_never_break_a_guarantee_of_watches()
    {
        string[] range = (Environment.GetEnvironmentVariable(SeedsVariable) ?? "1-400").Split('-');
        int from = int.Parse(range[0], CultureInfo.InvariantCulture);
        int to = int.Parse(range[^1], CultureInfo.InvariantCulture);
        int events = 0;
        int progress = 0;
        int compacted = 0;
        int tooLarge = 0;
        for (int seed = from; seed <= to; seed++)
        {
            var model = new WatchModel(seed);
            try
            {
                model.Run(steps: 400);
            }
            catch (Exception failure)
            {
                throw new InvalidOperationException($"seed {seed}: {failure.Message} (replay with {SeedsVariable}={seed}-{seed})", failure);
            }

            events += model.EventCount;
            progress += model.ProgressCount;
            compacted += model.CompactedCount;
            tooLarge += model.TooLargeCount;
        }

        output.WriteLine($"{to - from + 1} seeds: {events} events, {progress} progress responses, {compacted} cancelled for compaction");

        // Proves that the runs were not idle.
        Assert.True(events > to - from && progress > to - from && compacted > (to - from) / 2);
        Assert.True(tooLarge >= (to - from) / 20);
    }
}
