using System.Globalization;
using System.Text;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing.State;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Mvcc;

/// <summary>Pages that are read in the middle of a transaction, after each of its changes, show the state before it.</summary>
public sealed class WholeRevisionTests
{
    private readonly TestMachine _machine = new(TestState.Options with { QuotaBytes = -1 });

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Pages_never_show_half_a_transaction()
    {
        for (int seed = 1; seed <= 20; seed++)
        {
            var random = new Random(seed);
            var machine = new TestMachine(TestState.Options with { QuotaBytes = -1 });
            for (int i = 0; i < 40; i++)
            {
                string before = Pages(machine);
                int looked = 0;
                machine.Store.Appended = () =>
                {
                    looked++;
                    Assert.True(before == Pages(machine), $"seed {seed}, transaction {i}, change {looked}\n{before}\n{Pages(machine)}");
                };
                machine.Txn(NextTxn(random));
                machine.Store.Appended = null;
                Assert.True(looked > 0);
                if (random.Next(6) == 0)
                {
                    machine.Compact(machine.Revision);
                    machine.CompactPhysically();
                }
            }
        }
    }

    [Fact]
    public void A_count_is_exact_while_writers_go_on_and_a_bound_during_a_very_large_transaction()
    {
        const int Keys = 3 * RecentKeyCounts.MinKeptChanges;
        for (int i = 0; i < Keys; i++)
        {
            _machine.Put($"d/{i:d5}");
        }

        long revision = _machine.Revision;
        FolderEntry Folder(long at = 0) => _machine.Machine.Browser.ListFolder(new FolderQuery(default, (byte)'/', default, null, 10) { Revision = at }).Entries.Single();
        for (int i = 0; i < 1000; i++)
        {
            _machine.Delete($"d/{i:d5}");
            Assert.Equal((Keys - i - 1, false), (Folder().KeyCount, Folder().CountIsLowerBound));
        }

        Assert.Equal((Keys, false), (Folder(revision).KeyCount, Folder(revision).CountIsLowerBound));
        int deleted = 0;
        _machine.Store.Appended = () =>
        {
            if (++deleted % 500 == 0)
            {
                FolderEntry shown = Folder();
                Assert.True(shown.CountIsLowerBound ? shown.KeyCount is > 0 and <= Keys - 1000 : shown.KeyCount == Keys - 1000, $"{shown} after {deleted}");
            }
        };
        _machine.Delete("\0", "\0");
        Assert.Equal(Keys - 1000, deleted);
    }

    private static TxnRequest NextTxn(Random random)
    {
        string Key() => $"{"ab"[random.Next(2)]}/{random.Next(3)}/{random.Next(4)}";
        string first = Key();
        var request = new TxnRequest { Success = { Op(PutOf(first, "first")) } };

        // The range is open-ended, so that a transaction can create deleted keys again.
        if (random.Next(3) == 0)
        {
            request.Success.Insert(0, Op(DeleteOf(Key(), "\0")));
        }

        request.Success.AddRange(Enumerable.Range(0, random.Next(6)).Select(_ => Key()).Distinct().Where(key => key != first).Select(key => Op(PutOf(key))));
        return request;
    }

    private static string Pages(TestMachine machine)
    {
        var text = new StringBuilder();
        foreach (string prefix in new[] { "", "a/", "b/1/" })
        {
            byte[] bytes = Encoding.UTF8.GetBytes(prefix);
            FolderPage folder = machine.Machine.Browser.ListFolder(new FolderQuery(bytes, (byte)'/', default, null, 10));
            text.Append(CultureInfo.InvariantCulture, $"{prefix} at {folder.Revision}:");
            foreach (FolderEntry entry in folder.Entries)
            {
                text.Append(CultureInfo.InvariantCulture, $" {Encoding.UTF8.GetString(entry.Name)}={entry.KeyCount}{(entry.CountIsLowerBound ? "+" : "")}@{entry.ModRevision}/{entry.CreateRevision}/{entry.Version}");
            }

            SpacePage space = machine.Machine.Browser.MeasureSpace(new SpaceQuery(bytes, (byte)'/', null));
            text.Append(CultureInfo.InvariantCulture, $"; space at {space.Revision}:");
            foreach (SpaceEntry entry in space.Entries)
            {
                text.Append(CultureInfo.InvariantCulture, $" {Encoding.UTF8.GetString(entry.Name)}={entry.Keys},{entry.LiveBytes},{entry.PastRevisions},{entry.PastBytes}");
            }

            text.AppendLine();
        }

        RangeResponse all = machine.Range("\0", "\0", static request => request.Limit = 2);
        return text.Append(CultureInfo.InvariantCulture, $"{all.Count} keys at {all.Header.Revision}").ToString();
    }
}
