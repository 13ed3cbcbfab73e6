using Google.Protobuf;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Services;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Auth;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Security.Endings;

/// <summary>Three members on their real threads and peer ports. A test can stop a member's apply thread, or make it miss entries.</summary>
internal sealed class AuthCluster(AuthNode[] members) : IAsyncDisposable
{
    public AuthNode[] Members => members;

    public AuthNode Leader => members.Single(member => member.Runtime.Consensus.State.Role == RaftRole.Leader);

    public AuthNode[] Followers => [.. members.Except([Leader])];

    public static async Task<AuthCluster> StartAsync(params string[] flags)
    {
        string[] urls = [.. LoopbackPorts.Free(3).Select(port => $"http://127.0.0.1:{port}")];
        string initialCluster = string.Join(',', urls.Select((url, number) => $"n{number}={url}"));
        AuthNode[] members = await Task.WhenAll(urls.Select((url, number) => Task.Run(() => AuthNode.LaunchMember(
            url, [$"--name=n{number}", $"--initial-cluster={initialCluster}", "--strict-reconfig-check=false", .. flags]))));

        // The election timeout is long, so that no other member campaigns on a busy machine.
        await Patience.UntilAsync(() => members.All(member =>
            member.Runtime.Consensus.State.AppliedIndex >= 3 && member.Runtime.Peers.Transport.Links.Count(link => link.IsConnected) == 2));
        members[0].Runtime.Consensus.Inbox.Post(raft => raft.Campaign());
        AuthCluster cluster = new(members);
        await cluster.CatchUpAsync();
        return cluster;
    }

    /// <summary>Waits until all members have applied what was acknowledged.</summary>
    public Task CatchUpAsync() => Task.WhenAll(members.Select(member => member.Runtime.Consensus.Reads.AskAsync())).Soon();

    /// <summary>Cuts a follower off during a change, and lets it learn of that change only from a snapshot.</summary>
    public async Task SendBySnapshotAsync(AuthNode follower, Func<Task> change)
    {
        await CatchUpAsync();
        ConsensusParts leader = Leader.Runtime.Consensus;
        IPeerTransport links = Leader.Runtime.Peers.Transport;
        ulong followerId = follower.Runtime.Identity.MemberId;

        // The cut is at the sender: a slow follower could read the entries from its socket after a cut of its own has ended.
        links.SetBlocked(followerId, inbound: true, outbound: true);
        await change();

        // The leader does the same when its log is beyond its share of memory.
        TaskCompletionSource dropped = new();
        leader.Inbox.Post(_ =>
        {
            leader.Log.DropToFit(0, leader.State.AppliedIndex);
            dropped.SetResult();
        });
        await dropped.Task.Soon();
        Task installed = follower.Runtime.Tokens.Cleared;
        links.SetBlocked(followerId, inbound: false, outbound: false);
        await installed.Soon();
        await CatchUpAsync();
    }

    /// <summary>Makes this cluster a standby that has finished its first copy.</summary>
    public Task FollowAsync() =>
        ProposeAsync(new FollowRequest { Phase = new PhaseChange { New = new FollowTables { Phase = FollowTables.Types.Phase.Following } } });

    /// <summary>Proposes the users of a source, as the leader of a standby does.</summary>
    public Task CopyUsersAsync(AuthNode source) => ProposeAsync(new FollowRequest { Users = UsersOf(source) });

    public async ValueTask DisposeAsync() => await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));

    private static ByteString UsersOf(AuthNode source) =>
        StateTables.Parser.ParseFrom(source.Runtime.State.Machine.DescribeTables()).Auth.ToByteString();

    private Task<FollowResponse> ProposeAsync(FollowRequest request) => Leader.Get<Proposer>()
        .ProposeAsNodeAsync<FollowResponse>(new InternalRaftRequest { Follow = request }, CancellationToken.None).AsTask().Soon();
}

/// <summary>Stops a member's apply thread in its next change of users: the new state is published, but the applied index has not risen.</summary>
internal sealed class ApplyPause : IDisposable
{
    private readonly AuthStore _auth;
    private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new();

    public ApplyPause(AuthNode member)
    {
        _auth = member.Runtime.State.Machine.Auth;
        _auth.Changed += Wait;
    }

    public Task Reached => _reached.Task.Soon();

    public void Dispose()
    {
        _auth.Changed -= Wait;
        _released.TrySetResult();
    }

    private void Wait(AuthState before, AuthState after)
    {
        _reached.TrySetResult();
        _released.Task.Wait();
    }
}
