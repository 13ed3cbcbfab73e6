using Google.Protobuf;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Monitors;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Tests.Hosting;

public sealed class StartupComparisonTests : IAsyncDisposable
{
    private const ulong OwnId = 1;
    private static readonly TimeSpan Enough = TimeSpan.FromSeconds(30);

    private readonly EtcdStateMachine _machine = new(new StateMachineOptions(), new EmptyRevisions());
    private readonly FakeLinks _links = new();
    private readonly ManualResetEventSlim _mayAnswer = new();
    private readonly FailStop _failStop;
    private readonly StartupComparison _comparison;
    private readonly uint _ownHash;
    private readonly int _exitCode = Environment.ExitCode;

    public StartupComparisonTests()
    {
        _machine.Restore(new StateTables { Format = 1, AppliedIndex = 1, AppliedTerm = 1, CurrentRevision = 1, Members = { new MemberRow { Id = OwnId }, new MemberRow { Id = 2 }, new MemberRow { Id = 3 } } }.ToByteArray(), 1, 1);
        _links.Add(2, isConnected: true, DateTimeOffset.UnixEpoch);
        _links.Add(3, isConnected: true, DateTimeOffset.UnixEpoch);
        _failStop = new FailStop(new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance), NullLogger<FailStop>.Instance);
        _ownHash = _machine.HashKept(0).Hash;
        var check = new DivergenceCheck(new StateReader(_machine, _failStop), _machine, _links, TimeProvider.System);
        _comparison = new StartupComparison(check, _machine, new ResponseHeaders(1, OwnId, new ConsensusState()), proposer: null!, _failStop, new ImpatientTime(), NullLogger<StartupComparison>.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        Environment.ExitCode = _exitCode;
        _mayAnswer.Set();
        _comparison.Dispose();
        await _links.DisposeAsync();
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public async Task A_node_serves_while_a_large_store_is_compared_and_stops_if_it_differs_from_a_quorum(uint difference, bool stops)
    {
        _links.Answer = (_, _, _) =>
        {
            Assert.True(_mayAnswer.Wait(Enough));
            return Hash(_ownHash + difference);
        };

        // Returns although no member has answered.
        await _comparison.BeginAsync(isReceived: false, CancellationToken.None).WaitAsync(Enough);
        Task rest = _comparison.FinishAsync();
        Assert.False(rest.IsCompleted);
        _mayAnswer.Set();
        await rest.WaitAsync(Enough);

        Assert.Equal(stops, _failStop.HasFailed);
    }

    [Fact]
    public async Task A_stopping_node_does_not_wait_for_the_comparison()
    {
        _links.Answer = (_, _, _) =>
        {
            Assert.True(_mayAnswer.Wait(Enough));
            return Hash(_ownHash);
        };
        await _comparison.BeginAsync(isReceived: true, CancellationToken.None);
        Task rest = _comparison.FinishAsync();

        await _comparison.StopAsync().WaitAsync(Enough);
        await rest.WaitAsync(Enough);

        Assert.False(_failStop.HasFailed);
    }

    private static ReadOnlyMemory<byte> Hash(uint hash) => new HashKVResponse { Hash = hash, HashRevision = 1, CompactRevision = -1 }.ToByteArray();

    /// <summary>Time in which every wait ends at once.</summary>
    private sealed class ImpatientTime : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
