using System.Text;
using Google.Protobuf;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Protos.Limits;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Runs;

/// <summary>The rule of <see cref="RunSteps"/> at the edges of its limits.</summary>
public sealed class StepRuleTests
{
    private const int MiB = 1024 * 1024;

    private static readonly RunLimits Large = new(10 * MiB, 100_000);

    [Theory]
    [InlineData(50, "50")]
    [InlineData(51, "25 25 1")]
    public void A_run_within_the_rate_of_one_second_is_one_revision(int keys, string steps) =>
        Assert.Equal(steps, StepsOf(Plan(Puts("a/", keys)), Limited(("a/", 50))));

    [Fact]
    public void Each_folder_around_a_key_counts_only_its_own_puts()
    {
        BulkPlan plan = Plan([.. Puts("a/in/", 12), .. Puts("a/out/", 14), .. Puts("b/", 3), .. Puts("free/", 100)]);
        RunLimits limits = Limited(("a/", 20), ("a/in/", 8), ("b/", 1));

        Assert.Equal("4 4 10 9 1 101", StepsOf(plan, limits));
        string? detail = RunSteps.Forecast(plan, limits).Detail;
        Assert.StartsWith("The folder a/in/ is limited to 8 writes per second.", detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Deletions_meet_no_rate() =>
        Assert.Equal("100", StepsOf(Plan(Puts("a/", 100).Select(key => key with { Change = PlannedChange.Deleted })), Limited(("a/", 1))));

    [Fact]
    public void A_key_stays_with_the_key_that_it_needs()
    {
        PlannedKey[] keys = Puts("a/", 4);
        (keys[2], keys[3]) = (keys[2] with { Needs = keys[0].Key }, keys[3] with { Needs = keys[1].Key });
        Assert.Equal("2 2", StepsOf(Plan(keys), Limited(("a/", 1))));
    }

    [Fact]
    public void A_move_counts_its_value_twice_because_the_source_is_deleted()
    {
        BulkPlan copy = Plan(Puts("a/", 3).Select(key => key with { ValueBytes = MiB, Source = [1, .. key.Key] }));
        RunLimits limits = Large with { ValueBytesOf = _ => MiB };
        Assert.Equal(StepLimit.None, RunSteps.Forecast(copy, limits).Limit);
        Assert.Equal(StepLimit.Events, RunSteps.Forecast(copy with { Removes = true }, limits).Limit);
    }

    [Fact]
    public void A_key_whose_event_alone_is_too_large_has_its_own_step_and_is_named()
    {
        BulkPlan plan = Plan(Puts("a/", 5).Select(key => key with { Change = PlannedChange.Changed, ModRevision = 2 }));
        RunLimits limits = Large with { ValueBytesOf = key => key[^1] == '2' ? 5 * MiB : 1 };

        Assert.Equal("2 1 2", StepsOf(plan, limits));
        StepForecast alone = RunSteps.Forecast(plan.With([plan.Keys[2]]), limits);
        Assert.Equal((1, StepLimit.Events), (alone.Count, alone.Limit));
        Assert.Contains("a/002 alone", alone.Detail, StringComparison.Ordinal);
    }

    private static PlannedKey[] Puts(string folder, int count) =>
        [.. Enumerable.Range(0, count).Select(i => new PlannedKey(Encoding.UTF8.GetBytes($"{folder}{i:d3}"), PlannedChange.New, 0, 1))];

    private static BulkPlan Plan(IEnumerable<PlannedKey> keys) => new(RunKind.Import, 1, [.. keys]);

    private static RunLimits Limited(params (string Folder, int Rate)[] folders)
    {
        LimitRow[] rows =
            [.. folders.Select(row => new LimitRow { Folder = ByteString.CopyFromUtf8(row.Folder), MaxWritesPerSecond = row.Rate })];
        return Large with { RatesOf = key => Array.FindAll(rows, row => key.AsSpan().StartsWith(row.Folder.Span)) };
    }

    private static string StepsOf(BulkPlan plan, RunLimits limits)
    {
        PlannedKey[] ordered = RunSteps.Order(plan);
        List<int> steps = [];
        while (steps.Sum() < ordered.Length)
        {
            steps.Add(RunSteps.Next(plan, ordered, steps.Sum(), limits));
        }

        Assert.Equal(steps.Count, RunSteps.Forecast(plan, limits).Count);
        return string.Join(' ', steps);
    }
}
