using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Limits;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Apply;
using WebEtcd.StateMachine.Mvcc;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Limits;

public sealed class ByteLimitTests
{
    /// <summary>With a key of three bytes, its record has 100 bytes.</summary>
    private static readonly string Value = new('v', 33);

    private readonly TestMachine _machine = new();

    [Fact]
    public void A_folder_takes_keys_up_to_its_limit_and_others_are_not_affected()
    {
        _machine.Put("a/1", Value);
        Limit("a/", 200);
        _machine.Put("a/2", Value);
        long revision = _machine.Revision;
        ApplyResult refused = _machine.Apply(Of(PutOf("a/3", Value)));
        Assert.Equal("etcdserver: folder limit exceeded", refused.Error?.Message);
        Assert.StartsWith("The folder a/ uses 200 of its 200 bytes, and this write adds 100.", refused.Error!.Detail, StringComparison.Ordinal);
        Assert.False(refused.RaisesNoSpaceAlarm);
        Assert.Equal(revision, _machine.Revision);
        _machine.Put("a", Value);
        _machine.Put("a0", Value);
    }

    [Fact]
    public void Above_its_limit_a_folder_takes_all_that_does_not_grow_it()
    {
        _machine.Grant(7);
        _machine.Put("a/1", Value);
        _machine.Put("a/2", Value, lease: 7);
        _machine.Put("a/3", Value);
        Limit("a/", 50);
        AssertRefused(Of(PutOf("a/1", Value + "x")));
        _machine.Put("a/1", Value);
        _machine.Put("a/1", "");
        _machine.Do<PutResponse>(Of(new PutRequest { Key = Bytes("a/3"), IgnoreValue = true }));
        _machine.Delete("a/3");
        _machine.Do<LeaseRevokeResponse>(new InternalRaftRequest { LeaseRevoke = new LeaseRevokeRequest { ID = 7 } });
        Assert.Equal(67, Folder("a/").LiveBytes);
    }

    [Fact]
    public void A_transaction_counts_with_its_net_growth_in_the_branch_that_runs()
    {
        _machine.Put("a/1", Value);
        _machine.Put("a/2", Value);
        Limit("a/", 200);
        _machine.Txn(Ops(Op(PutOf("a/3", Value)), Op(DeleteOf("a/1"))));
        _machine.Txn(new TxnRequest { Success = { Op(PutOf("b/1")) }, Failure = { Op(PutOf("a/9", Value)) } });

        // The same deleted key must not pay twice.
        AssertRefused(new() { Txn = Ops(Op(DeleteOf("a/2")), Op(DeleteOf("a", "a/3")), Op(PutOf("a/4", Value)), Op(Ops(Op(PutOf("a/5", Value))))) });
        AssertRefused(new() { Txn = Ops(Op(PutOf("b/2")), Op(DeleteOf("b/1")), Op(PutOf("a/4"))) });
        Assert.Equal("a/2,a/3,b/1", _machine.Keys("a", "c"));
    }

    [Fact]
    public void Every_folder_around_a_key_applies()
    {
        Limit("a/", 250);
        Limit("a/b/", 1000);
        Limit("a/a/", 100);
        _machine.Put("a/b/1", Value);
        AssertRefused(Of(PutOf("a/a/1", Value)));
        _machine.Put("a/c", Value);
        AssertRefused(Of(PutOf("a/b/2", Value)));
        Assert.Equal([202, 0, 102], _machine.Machine.Limits.Folders.All.Select(folder => folder.LiveBytes));
    }

    [Fact]
    public void A_limit_that_only_reports_counts_and_refuses_nothing()
    {
        Limit("a/", 100, reportsOnly: true);
        _machine.Put("a/1", Value);
        _machine.Put("a/2", Value);
        Assert.Equal((200, 1), (Folder("a/").LiveBytes, Folder("a/").RequestsBeyondBytes));
    }

    [Fact]
    public void Tables_have_another_format_until_the_last_limit_is_removed()
    {
        TestMachine other = new() { Index = 2 };
        other.Apply(new InternalRaftRequest());
        Limit("a/", 100);
        Assert.Equal(2u, StateTables.Parser.ParseFrom(_machine.Machine.SerializeTables()).Format);
        Limit("a/", 0);
        _machine.Fails(LimitErrors.NotFound, LimitOf("a/", 0, reportsOnly: false));
        Assert.Equal(TablesWithoutTerms(other), TablesWithoutTerms(_machine));

        static StateTables TablesWithoutTerms(TestMachine machine)
        {
            StateTables tables = StateTables.Parser.ParseFrom(machine.Machine.SerializeTables());
            tables.Terms.Clear();
            return tables;
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Members_that_restart_or_compact_at_other_times_decide_alike()
    {
        string[] folders = ["a/", "a/b/", "c/"];
        for (int seed = 0; seed < 20; seed++)
        {
            Random random = new(seed);
            TestMachine steady = new();
            TestMachine restarting = new();
            int refusals = 0;
            for (int step = 0; step < 300; step++)
            {
                InternalRaftRequest request = RandomRequest(random, folders, steady.Revision);
                EtcdError? error = steady.Apply(request.Clone()).Error;
                Assert.True(error == restarting.Apply(request).Error, $"seed {seed}, step {step}");
                refusals += error is not null && LimitErrors.IsFull(error) ? 1 : 0;
                if (random.Next(20) == 0)
                {
                    restarting.CompactPhysicallyIfPending();
                    restarting.Restart();
                }

                foreach (FolderUsage folder in steady.Machine.Limits.Folders.All)
                {
                    string name = folder.Limit.Folder.ToStringUtf8();
                    Assert.Equal(steady.Range(name, name[..^1] + "0").Kvs.Sum(WriteTransaction.RecordBytes), folder.LiveBytes);
                }
            }

            Assert.True(refusals > 0, $"seed {seed}");
        }
    }

    private static InternalRaftRequest RandomRequest(Random random, string[] folders, long revision)
    {
        string folder = folders[random.Next(folders.Length)];
        PutRequest put = PutOf($"{folder}{random.Next(5, 10)}", new string('v', random.Next(300)));
        return random.Next(12) switch
        {
            0 => LimitOf(folder, random.Next(4) * 400, reportsOnly: false),
            1 => Of(DeleteOf(folder + "5", folder + "7")),
            2 => CompactOf(revision),
            3 => new InternalRaftRequest { Txn = Ops(Op(DeleteOf(folder + "0", folder + "5")), Op(put)) },
            4 => Of(PutOf(folder + "1", new string('v', 200))),
            _ => Of(put),
        };
    }

    private static InternalRaftRequest LimitOf(string folder, long bytes, bool reportsOnly) =>
        new() { FolderLimit = new LimitRow { Folder = Bytes(folder), MaxBytes = bytes, ReportsOnly = reportsOnly } };

    private void Limit(string folder, long bytes, bool reportsOnly = false) => _machine.Do<EmptyResponse>(LimitOf(folder, bytes, reportsOnly));

    private FolderUsage Folder(string name) => _machine.Machine.Limits.Folders.All.Single(folder => folder.Limit.Folder.ToStringUtf8() == name);

    private void AssertRefused(InternalRaftRequest request) => Assert.Equal("etcdserver: folder limit exceeded", _machine.Apply(request).Error?.Message);
}
