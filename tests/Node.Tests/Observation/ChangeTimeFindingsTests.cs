using WebEtcd.Node.Observation;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Observation;

public sealed class ChangeTimeFindingsTests
{
    private readonly EtcdStateMachine _machine = new(TestState.Options, new MemoryRevisionStore());
    private readonly ManualTime _time = new();

    [Fact]
    public void A_clock_that_was_ahead_is_a_warning_until_the_next_change_and_then_advice_for_a_day()
    {
        var findings = new ChangeTimeFindings(_machine, _time);
        _machine.Restore(ReadOnlyMemory<byte>.Empty, 0, 0);
        _time.Advance(TimeSpan.FromDays(400));
        Put();
        Assert.Empty(findings.FindProblems());

        _time.Advance(TimeSpan.FromDays(-365));
        Assert.Equal(FindingLevel.Warning, Assert.Single(findings.FindProblems()).Level);

        Put();
        Finding advice = Assert.Single(findings.FindProblems());
        Assert.Equal(FindingLevel.Advice, advice.Level);
        Assert.Equal(
            "Revision 3 has the time 1970-02-05 00:00 UTC, but the change before it has the time 1971-02-05 00:00 UTC.", advice.Cause);

        _time.Advance(TimeSpan.FromDays(1));
        Assert.Empty(findings.FindProblems());
    }

    private void Put()
    {
        var request = new InternalRaftRequest
        {
            Put = new PutRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("a") },
            TimeMs = (ulong)_time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        Assert.Null(_machine.Apply(_machine.AppliedIndex + 1, 1, request, 0).Error);
    }
}
