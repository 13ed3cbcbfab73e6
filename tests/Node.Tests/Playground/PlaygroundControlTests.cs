using System.Net;
using WebEtcd.Cli.Playground;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Playground;

/// <summary>A node's dashboard sends experiments to the process that runs the playground. No node runs in these tests.</summary>
public sealed class PlaygroundControlTests : IAsyncLifetime
{
    private readonly PlaygroundAccess _access = new(PlaygroundAccess.NewToken());
    private readonly List<string> _told = [];
    private PlaygroundNode[] _nodes = [];
    private PlaygroundRemote _remote = null!;
    private PlaygroundTraffic _traffic = null!;
    private ExperimentRunner _runner = null!;
    private PlaygroundControl _control = null!;
    private PlaygroundService _service = null!;

    public async ValueTask InitializeAsync()
    {
        _nodes = [.. Enumerable.Range(1, 3).Select(number => new PlaygroundNode(number, new PlaygroundPorts(1), "nowhere", _access))];
        _remote = new PlaygroundRemote(_access.Token);
        _traffic = new PlaygroundTraffic((_, _, token) => Task.FromResult(token == "ann" ? null : "no token"), TimeProvider.System);
        _runner = new ExperimentRunner(_nodes, _remote, _traffic, TimeProvider.System);
        _control = await PlaygroundControl.StartAsync(_access, () => _runner, _told.Add);
        _service = new PlaygroundService(_control.Address, _access);
    }

    public async ValueTask DisposeAsync()
    {
        _service.Dispose();
        await _control.DisposeAsync();
        _runner.Dispose();
        _traffic.Dispose();
        _remote.Dispose();
        Array.ForEach(_nodes, node => node.Dispose());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Requests_without_the_token_are_rejected()
    {
        using var client = new HttpClient { BaseAddress = _control.Address };
        Assert.Equal(HttpStatusCode.Forbidden, (await client.GetAsync("/view")).StatusCode);
        using var stranger = new PlaygroundService(_control.Address, new PlaygroundAccess(PlaygroundAccess.NewToken()));
        Assert.Equal(new ExperimentOutcome(false, "The playground refuses: 403."), await stranger.DoAsync(new Experiment(ExperimentKind.Heal), null, CancellationToken.None));
        Assert.Null(await stranger.ReadAsync(CancellationToken.None));
    }

    [Fact]
    public async Task Falling_behind_is_refused_without_a_change_of_the_links()
    {
        Assert.Equal(new ExperimentOutcome(false, "n3 does not run."), await DoAsync(new Experiment(ExperimentKind.FallBehind, 3)));
        Assert.Empty(await CutsAsync());
        await DoAsync(new Experiment(ExperimentKind.CutOneWay, 1, 2));
        Assert.Equal(new ExperimentOutcome(false, "Heal all links first."), await DoAsync(new Experiment(ExperimentKind.FallBehind, 3)));
        Assert.Equal([(1, 2)], await CutsAsync());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Links_are_kept_as_they_are_set_whether_nodes_run_or_not()
    {
        Assert.Equal(new ExperimentOutcome(true, "n2 is cut off from all others."), await DoAsync(new Experiment(ExperimentKind.Isolate, 2)));
        Assert.Equal([(1, 2), (2, 1), (2, 3), (3, 2)], await CutsAsync());
        await DoAsync(new Experiment(ExperimentKind.Heal, 1, 2));
        Assert.Equal([(2, 3), (3, 2)], await CutsAsync());
        await DoAsync(new Experiment(ExperimentKind.CutOneWay, 3, 2));
        Assert.Equal([(3, 2)], await CutsAsync());
        await DoAsync(new Experiment(ExperimentKind.Cut, 1, 3));
        await DoAsync(new Experiment(ExperimentKind.Heal));
        Assert.Empty(await CutsAsync());
        Assert.Equal("All links work.", _told[^1]);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(ExperimentKind.Kill, 1, 0, 0, "n1 is not running. Restart it first.")]
    [InlineData(ExperimentKind.Kill, 4, 0, 0, "There is no node 4. Choose 1 to 3.")]
    [InlineData(ExperimentKind.Damage, 1, 0, 0, "Nothing is damaged: n1 does not answer.")]
    [InlineData(ExperimentKind.Replace, 1, 0, 0, "n1 is not replaced: it is no damaged member.")]
    [InlineData(ExperimentKind.Cut, 2, 2, 0, "Choose two different nodes, 1 to 3.")]
    [InlineData(ExperimentKind.Slow, 1, 0, 90000, "Choose a delay of 0 to 30000 ms.")]
    [InlineData(ExperimentKind.Traffic, 0, 0, 501, "Choose 0 to 500 writes per second.")]
    [InlineData((ExperimentKind)99, 1, 0, 0, "Unknown command.")]
    public async Task An_impossible_experiment_is_rejected_with_the_reason(ExperimentKind kind, int node, int other, int amount, string reason) =>
        Assert.Equal(new ExperimentOutcome(false, reason), await DoAsync(new Experiment(kind, node, other, amount)));

    [Fact]
    public async Task Values_are_written_with_the_rights_of_the_user_and_a_failure_is_reported()
    {
        var traffic = new Experiment(ExperimentKind.Traffic, Amount: 5);
        Assert.Equal(new ExperimentOutcome(false, "Nothing is written yet: no token."), await DoAsync(traffic));
        Assert.Equal(new ExperimentOutcome(true, "5 values a second are written under /playground/traffic/."), await _service.DoAsync(traffic, "ann", CancellationToken.None));
    }

    [Fact]
    public async Task A_playground_whose_process_is_gone_is_not_a_failure_of_the_node()
    {
        await _control.DisposeAsync();
        Assert.Null(await _service.ReadAsync(CancellationToken.None));
        Assert.Equal(new ExperimentOutcome(false, "The process that started this playground does not answer."), await DoAsync(new Experiment(ExperimentKind.Heal)));
    }

    private ValueTask<ExperimentOutcome> DoAsync(Experiment experiment) => _service.DoAsync(experiment, null, CancellationToken.None);

    private async Task<(int, int)[]> CutsAsync() => [.. (await _service.ReadAsync(CancellationToken.None))!.Cuts.Select(cut => (cut.From, cut.To))];
}
