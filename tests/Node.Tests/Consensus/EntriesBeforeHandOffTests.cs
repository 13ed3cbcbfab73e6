using WebEtcd.Node.Consensus;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Raft;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Consensus;

/// <summary>Within a step, the log in memory has entries that no batch has handed to the WAL yet.</summary>
public sealed class EntriesBeforeHandOffTests
{
    [Fact]
    public async Task The_view_of_the_log_ends_before_them()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        IRaftLogService log = node.Get<IRaftLogService>();

        // Commands that the raft thread posts run together in its next step.
        (Task<ulong> proposed, Task<RaftLogPage> read) = await RunAsync(node, _ =>
            (RunAsync(node, Propose), log.ReadAsync(new RaftLogQuery(0, 1), CallContext.None).AsTask()));

        Assert.InRange(Assert.Single((await read.Soon()).Entries).Index, 1UL, await proposed - 1);
        RaftLogPage later = await log.ReadAsync(new RaftLogQuery(await proposed, 1), CallContext.None);
        Assert.Single(later.Entries);
    }

    [Fact]
    public async Task A_follower_that_has_applied_such_an_index_has_another_history()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        EtcdStateMachine machine = node.Runtime.State.Machine;
        await using var links = new FakeLinks();
        var marks = new TermMarks(machine, links, node.Runtime.Consensus.Divergence);

        (bool own, bool ahead) = await RunAsync(node, raft =>
        {
            var response = new Message { Type = MessageType.HeartbeatResponse, Term = raft.HardState.Term };
            marks.AddTo(response);
            bool isAdmitted = marks.Admit(response, raft);
            response.Commit = Propose(raft);
            return (isAdmitted, marks.Admit(response, raft));
        });

        Assert.Equal((true, false), (own, ahead));
        Assert.True(Assert.Single(links.Sent).Reject);
    }

    private static ulong Propose(RaftNode raft)
    {
        raft.Propose([ReadOnlyMemory<byte>.Empty]);
        return raft.Status().LastIndex;
    }

    private static Task<T> RunAsync<T>(AuthNode node, Func<RaftNode, T> command)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Runtime.Consensus.Inbox.Post(raft => result.SetResult(command(raft)));
        return result.Task.Soon();
    }
}
