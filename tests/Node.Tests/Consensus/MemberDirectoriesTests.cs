using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Peers;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Membership;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing.Disk;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Consensus;

/// <summary>Which data directory of a member is accepted, depending on earlier connections and on the membership.</summary>
public sealed class MemberDirectoriesTests : IDisposable
{
    private static readonly Storage.StorageOptions s_options = new() { DataDirectory = "/data", WalSegmentBytes = 1 << 20 };
    private readonly SimulatedDisk _disk = new();
    private readonly EtcdStateMachine _machine = new(TestState.Options, new EmptyRevisions());
    private NodeStorage _storage;
    private MemberDirectories _directories;

    public MemberDirectoriesTests()
    {
        (_storage, _directories) = Open();
        _storage.Bootstrap(new NodeIdentity(1, 1));
    }

    public void Dispose() => _storage.Dispose();

    [Fact]
    public void The_first_directory_of_a_member_stays_valid()
    {
        Assert.True(_directories.Admit(2, New(5)));
        Assert.False(_directories.Admit(2, New(6)));
        _storage.Dispose();
        (_storage, _directories) = Open();
        Assert.False(_directories.Admit(2, New(6)));
        Assert.True(_directories.Admit(2, Used(5)));
    }

    [Fact]
    public void The_directory_in_the_membership_takes_precedence()
    {
        Add(2);
        Assert.True(_directories.Admit(2, New(6)));
        Announce(2, 5);
        Assert.False(_directories.Admit(2, New(6)));
        Assert.True(_directories.Admit(2, Used(5)));
    }

    [Fact]
    public void A_started_member_is_rejected_with_a_new_directory()
    {
        Add(2);
        Announce(2, directory: 0);
        Assert.False(_directories.Admit(2, New(6)));
        Assert.Empty(_storage.Identities.Others);
    }

    [Fact]
    public void A_member_without_a_recorded_directory_is_stored()
    {
        Add(2);
        Announce(2, directory: 0);
        Assert.True(_directories.Admit(2, default));
        Assert.True(_directories.Admit(2, Used(5)));
        Assert.False(_directories.Admit(2, New(6)));
    }

    [Fact]
    public void A_finding_explains_how_to_replace_a_rejected_member()
    {
        Add(2);
        Announce(2, 5);
        _directories.Admit(2, New(6));
        Finding finding = Assert.Single(_directories.FindProblems());
        Assert.Equal("n2 has lost its data", finding.Title);
        Assert.Contains("etcdctl member remove 2\n", finding.NextStep, StringComparison.Ordinal);
        Assert.Contains("etcdctl member add n2 --learner --peer-urls=http://127.0.0.1:2\n", finding.NextStep, StringComparison.Ordinal);
        _directories.Admit(2, Used(5));
        Assert.Empty(_directories.FindProblems());
    }

    [Theory]
    [InlineData(2UL, null)]
    [InlineData(3UL, "Start it.")]
    public void The_first_step_does_not_start_a_rejected_member(ulong missing, string? firstStep)
    {
        Add(2);
        Announce(2, 5);
        _directories.Admit(2, New(6));
        Finding finding = new(FindingLevel.Warning, FindingCodes.MemberUnreachable, "", "", "")
        {
            FirstStep = "Start it.",
            MembersToStart = [missing],
        };

        Assert.Equal(firstStep, _directories.Explain(finding).FirstStep);
    }

    [Fact]
    public void A_member_of_another_founding_is_not_told_to_start_empty()
    {
        Add(2);
        Announce(2, 5);
        _directories.Admit(2, Used(6));
        Finding finding = Assert.Single(_directories.FindProblems());
        Assert.Equal("n2 has the data of another founding", finding.Title);
        Assert.DoesNotContain("empty", finding.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void Unknown_ids_are_dropped_when_the_list_is_full()
    {
        Add(2);
        Assert.True(_directories.Admit(2, New(5)));
        for (ulong stranger = 3; stranger < 3 + DirectoryIdentities.MaxOthers; stranger++)
        {
            Assert.True(_directories.Admit(stranger, New(stranger)));
        }

        Assert.Equal((ulong[])[2, 2 + DirectoryIdentities.MaxOthers], _storage.Identities.Others.Keys.Order());
    }

    private static DirectoryClaim New(ulong id) => new(id, IsNew: true);

    private static DirectoryClaim Used(ulong id) => new(id, IsNew: false);

    private (NodeStorage Storage, MemberDirectories Directories) Open()
    {
        var storage = NodeStorage.Open(s_options, _disk, TimeProvider.System, new DeferredStorageObserver(new NodeMeters()));
        return (storage, new MemberDirectories(storage, _machine, isLogNew: true, NullLogger<MemberDirectories>.Instance));
    }

    private void Add(ulong id) => _machine.ApplyMembership(
        _machine.AppliedIndex + 1, 1, new MembershipChange(MembershipChangeKind.Add, new MemberRecord(id, "", [$"http://127.0.0.1:{id}"], [], IsLearner: false)));

    private void Announce(ulong id, ulong directory) => _machine.Apply(
        _machine.AppliedIndex + 1,
        2,
        new InternalRaftRequest
        {
            ClusterMemberAttrSet = new ClusterMemberAttrSetRequest { MemberID = id, MemberAttributes = new Attributes { Name = $"n{id}" }, DirectoryId = directory },
        },
        nowMs: 0);
}
