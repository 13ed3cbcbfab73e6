using System.Text;
using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Values;

/// <summary>Each test begins while another caller has the turn.</summary>
[Collection(nameof(ValueAdmissionTests))]
[CollectionDefinition(nameof(ValueAdmissionTests), DisableParallelization = true)]
public sealed class ValueAdmissionTests : IDisposable
{
    private static CancellationToken Running => TestContext.Current.CancellationToken;

    private static CallContext Call => CallContext.None.WithCancellation(Running);

    private readonly TaskCompletionSource<bool> _released = new();

    public ValueAdmissionTests() => _ = ValueThreads.RunInTurnAsync(() => _released.Task.Result, CancellationToken.None);

    public void Dispose() => Release();

    [Fact]
    public async Task Only_a_large_tree_waits()
    {
        ValueTask<string> small = ValueAdmission.RunAsync(() => Build(ValueBudget.SmallBytes), Call);
        Assert.True(small.IsCompleted);
        ValueTask<string> large = ValueAdmission.RunAsync(() => Build(ValueBudget.SmallBytes + 1), Call);
        Assert.False(large.IsCompleted);
        Release();
        Assert.Equal(("built", "built"), (await small, await large.AsTask().Soon()));
    }

    [Theory]
    [InlineData(ValueThreads.PoolSteps, true)]
    [InlineData(ValueThreads.PoolSteps + 1, false)]
    public async Task The_steps_of_one_call_add_up_and_many_need_the_turn(int steps, bool staysOnPool) =>
        Assert.Equal(staysOnPool, await IsOnPoolAsync(() => Step(steps / 2) + Step(steps - (steps / 2))));

    [Fact]
    public async Task Much_garbage_needs_the_turn()
    {
        static string Allocate(int bytes) => Interpretation.Run(() => GC.AllocateUninitializedArray<byte>(bytes).Length + Step(5000), _ => "");
        Assert.True(await IsOnPoolAsync(() => Allocate(15 << 20)));
        Assert.False(await IsOnPoolAsync(() => Allocate(17 << 20)));
    }

    [Fact]
    public async Task Recognizing_and_checking_json_need_no_turn_but_costly_formats_and_texts_do()
    {
        byte[] resource = HardValues.Crafted["deep-resource"](1);
        Assert.True(await IsOnPoolAsync(() => (ValueText.Suggest(resource), DraftCheck.Of(Encoding.UTF8.GetString(resource), ValueFormat.Json))));
        Assert.False(await IsOnPoolAsync(() => KubernetesYaml.Of(resource)));
        Assert.False(await IsOnPoolAsync(() => DraftCheck.Of(HardValues.Repeat("#\n", 20_000), ValueFormat.Toml)));
        Assert.False(await IsOnPoolAsync(() => DraftCheck.Of(HardValues.Repeat("#\n", 40_000), ValueFormat.Yaml)));
        Assert.False(await IsOnPoolAsync(() => DraftCheck.Of($"<a>{new string('x', 60_000)}</a>", ValueFormat.Xml)));
        Assert.True(await IsOnPoolAsync(() => Secrets.Hide("a"u8, Encoding.UTF8.GetBytes("key" + HardValues.Repeat("Px", 3000)))));
        Assert.False(await IsOnPoolAsync(() => Secrets.Hide("a"u8, Encoding.UTF8.GetBytes("key" + HardValues.Repeat("Pw", 3000)))));
        Assert.False(await IsOnPoolAsync(() => Secrets.Hide(new byte[ValueThreads.PoolSteps + 1], "a"u8)));
    }

    [Fact]
    public async Task Longer_work_waits_while_the_slots_of_the_pool_are_taken()
    {
        using CountdownEvent started = new(ValueThreads.SlotCount);
        Task<bool>[] holders =
        [
            .. Enumerable.Range(0, ValueThreads.SlotCount)
                .Select(_ => ValueThreads.RunInSlotAsync(() => started.Signal() | _released.Task.Result, Running)),
        ];
        await Patience.UntilAsync(() => started.IsSet);

        Task<string> brief = ValueAdmission.RunAsync(() => Step(ValueThreads.FreeSteps), Call).AsTask();
        Task<string> longer = ValueAdmission.RunAsync(() => Step(ValueThreads.FreeSteps + 1), Call).AsTask();
        Assert.Equal((true, false), (brief.IsCompleted, longer.IsCompleted));
        Release();
        await Task.WhenAll([longer, .. holders]).Soon();
    }

    [Fact]
    public async Task A_comparison_that_waits_hides_its_values_only_once()
    {
        int runs = 0;
        ValueHistory history = new(null!, (_, before, _) =>
        {
            runs++;
            return (before, ByteString.CopyFromUtf8("hidden"));
        });
        var large = ByteString.CopyFromUtf8(new string('a', 1_400_000));
        Task<ValueDiff> waiting = history.CompareAsync("a"u8.ToArray(), large, ByteString.CopyFromUtf8("secret"), CallContext.None);
        Assert.False(waiting.IsCompleted);
        Release();
        Assert.Equal("hidden", Assert.Single((await waiting.Soon()).Lines, line => line.Kind == DiffKind.Added).Text);
        Assert.Equal(1, runs);
    }

    [Fact]
    public async Task Waiting_callers_can_give_up_and_the_next_one_goes_on()
    {
        using CancellationTokenSource impatient = new();
        int runs = 0;
        Task<int>[] waiting = [.. Enumerable.Range(0, 50).Select(_ => ValueThreads.RunInTurnAsync(() => ++runs, impatient.Token))];
        Task<string> patient = ValueAdmission.RunAsync(BuildLarge, Call).AsTask();
        await impatient.CancelAsync();
        foreach (Task<int> caller in waiting)
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(caller.Soon);
        }

        Release();
        Assert.Equal("built", await patient.Soon());
        Assert.Equal(0, runs);
    }

    [Fact]
    public async Task Nested_calls_share_the_turn_and_a_fallback_releases_it()
    {
        Release();
        Assert.Equal("plain", await Task.Run(() => Interpretation.Run(() => BuildLarge() + BuildLarge() + Build(1L << 40), _ => "plain")).Soon());
        Assert.Equal("built", await Task.Run(BuildLarge).Soon());
    }

    [Theory]
    [InlineData(ValueAdmission.SmallBytes, 1, 1)]
    [InlineData(ValueAdmission.SmallBytes + 1, 1, 2)]
    [InlineData(1, ValueBudget.SmallBytes + 1, 2)]
    public async Task A_read_is_repeated_with_a_seat_only_if_it_meets_something_large(int valueBytes, int treeBytes, int expectedReads)
    {
        Release();
        int reads = 0;
        Task<string> Read()
        {
            reads++;
            ValueAdmission.Expect(valueBytes);
            return ValueAdmission.RunAsync(() => Build(treeBytes), Call).AsTask();
        }

        // A nested read leaves the repetition to the outer one.
        int outerReads = 0;
        Task<string> ReadOuter()
        {
            outerReads++;
            return ValueAdmission.ReadAsync(Read, Call);
        }

        Assert.Equal("built", await ValueAdmission.ReadAsync(ReadOuter, Call).Soon());
        Assert.Equal((expectedReads, expectedReads), (reads, outerReads));
    }

    [Fact]
    public async Task A_call_with_a_seat_waits_for_no_other_and_its_tasks_do_not_keep_the_seat()
    {
        FairGate gate = new("tests", static () => 1, TimeProvider.System);
        TaskCompletionSource ended = new();
        Task<Seat?> later = await ValueAdmission.HoldAsync(
            gate,
            async () =>
            {
                Assert.Equal(1, await ValueAdmission.HoldAsync(gate, () => Task.FromResult(1), Call).Soon());
                return Task.Run(async () =>
                {
                    await ended.Task;
                    return await ValueAdmission.EnterAsync(gate, Call);
                });
            },
            Call);

        ended.SetResult();
        using Seat? own = await later.Soon();
        Assert.NotNull(own);
    }

    [Fact]
    public async Task Work_that_has_the_turn_ends_before_its_caller_is_canceled()
    {
        Release();
        using CancellationTokenSource caller = new();
        Task<bool> running = ValueThreads.RunInTurnAsync(
            () =>
            {
                caller.Cancel();
                return true;
            },
            caller.Token);
        Assert.True(await running.Soon());
    }

    private static async Task<bool> IsOnPoolAsync<T>(Func<T> work) => (await ValueThreads.TryOnPoolAsync(work, Running)).IsDone;

    private static string Step(long steps) => Interpretation.Run(
        () =>
        {
            ValueBudget.Step(steps);
            return "done";
        },
        _ => "plain");

    private static string BuildLarge() => Build(ValueBudget.SmallBytes + 1);

    private static string Build(long bytes) => Interpretation.Run(
        () =>
        {
            ValueBudget.Build(bytes);
            return "built";
        },
        _ => "plain");

    private void Release() => _released.TrySetResult(true);
}
