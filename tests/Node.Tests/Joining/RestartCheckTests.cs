using System.Net;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Metrics;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>Member 1 starts. Its name leads nowhere, and member 2 reports a connection to it at another address.</summary>
public sealed class RestartCheckTests
{
    private const ulong Cluster = 5;

    private static readonly PeerLocation s_location = new(1, new Uri("http://n1:2380"), IPAddress.Parse("10.0.0.9"));

    [Theory]
    [InlineData(1ul, true)]
    [InlineData(2ul, false)]
    [InlineData(0ul, false)]
    public async Task A_process_waits_only_if_its_member_answers_where_the_others_reach_it(ulong answeringId, bool waits)
    {
        var options = new StorageOptions { DataDirectory = "/data", WalSegmentBytes = 1 << 20 };
        using var storage = NodeStorage.Open(options, new SimulatedDisk(), TimeProvider.System, new DeferredStorageObserver(new NodeMeters()));
        MemberRecord[] members = [new(1, "n1", ["http://n1:2380"], [], false), new(2, "n2", ["http://n2:2380"], [], false)];
        var own = new RestartingMember(new NodeIdentity(Cluster, 1), DirectoryId: 1, members);
        var check = new RestartCheck(new JoinSettings("n1", ["http://n1:2380"], [], 2, ""), own, storage, new Probe(answeringId), TimeProvider.System);

        RestartOutcome outcome = await check.StepAsync(TestContext.Current.CancellationToken);

        Assert.Equal(waits ? RestartVerdict.WaitAsCopy : RestartVerdict.Resume, outcome.Verdict);
    }

    private sealed class Probe(ulong answeringId) : IMemberProbe
    {
        public Task<IReadOnlyList<MemberAnswer>> AskAsync(Uri url, CancellationToken cancellation) =>
            Task.FromResult<IReadOnlyList<MemberAnswer>>(url.Host == "n2" ? [AnswerOf(2)] : []);

        public Task<MemberAnswer?> AskAsync(Uri url, IPAddress address, CancellationToken cancellation) =>
            Task.FromResult(answeringId != 0 && new PeerLocation(1, url, address) == s_location ? AnswerOf(answeringId) : null);

        private static MemberAnswer AnswerOf(ulong id)
        {
            var list = new MemberListResponse { Header = new ResponseHeader { ClusterId = Cluster, MemberId = id } };
            var link = new PeerLinkView(1, true, default, null, null, 0, null, null) { Location = s_location };
            return MemberProbe.Decode(MemberProbe.Encode(list, directoryId: id, [], [link]));
        }
    }
}
