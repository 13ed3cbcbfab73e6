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
public sealed class LargeTreeTurnTests : IDisposable
{
    private static CancellationToken Running => TestContext.Current.CancellationToken;

    private readonly TaskCompletionSource<bool> _released = new();

    public LargeTreeTurnTests() => _ = LargeTreeTurn.RunAsync(() => _released.Task.Result, CancellationToken.None);

    public void Dispose() => Release();

    [Fact]
    public async Task Only_a_large_tree_waits()
    {
        ValueTask<string> small = Interpretation.RunAsync(() => Build(ValueBudget.SmallBytes), Running);
        Assert.True(small.IsCompleted);
        ValueTask<string> large = Interpretation.RunAsync(() => Build(ValueBudget.SmallBytes + 1), Running);
        Assert.False(large.IsCompleted);
        Release();
        Assert.Equal(("built", "built"), (await small, await large.AsTask().Soon()));
    }

    [Fact]
    public void Recognizing_checking_and_plain_text_need_no_turn()
    {
        byte[] resource = HardValues.Crafted["deep-resource"](1);
        byte[] text = Encoding.UTF8.GetBytes(HardValues.Repeat("a key ", 200_000));
        Assert.True(LargeTreeTurn.TryWithout(
            () => (ValueText.Suggest(resource), DraftCheck.Of(Encoding.UTF8.GetString(resource), ValueFormat.Json), Secrets.Hide("a"u8, text)),
            Running,
            out (ValueFormat, TextProblem?, byte[]?) result));
        Assert.Equal((ValueFormat.Kubernetes, null, null), result);
        Assert.False(LargeTreeTurn.TryWithout(() => KubernetesYaml.Of(resource), Running, out _));
        Assert.False(LargeTreeTurn.TryWithout(() => DraftCheck.Of(HardValues.Repeat("#\n", 20_000), ValueFormat.Toml), Running, out _));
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
        Task<int>[] waiting = [.. Enumerable.Range(0, 50).Select(_ => LargeTreeTurn.RunAsync(() => ++runs, impatient.Token))];
        Task<string> patient = Interpretation.RunAsync(BuildLarge, Running).AsTask();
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

    [Fact]
    public async Task A_reader_reads_again_only_if_it_has_waited()
    {
        int reads = 0;
        Task<string> RunAsync(long bytes) => Interpretation.ReadAndRunAsync(() => Task.FromResult(++reads), read => Build(bytes) + read, Running);
        Assert.Equal("built1", await RunAsync(1).Soon());
        Task<string> large = RunAsync(ValueBudget.SmallBytes + 1);
        Release();
        Assert.Equal("built3", await large.Soon());
    }

    [Fact]
    public async Task A_read_may_need_the_turn_itself()
    {
        Task<string> ReadAsync() => Interpretation.RunAsync(BuildLarge, Running).AsTask();
        Task<string>[] readers = [.. Enumerable.Range(0, 3).Select(_ => Interpretation.ReadAndRunAsync(ReadAsync, read => read + BuildLarge(), Running))];
        Release();
        Assert.All(await Task.WhenAll(readers).Soon(), result => Assert.Equal("builtbuilt", result));
    }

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
