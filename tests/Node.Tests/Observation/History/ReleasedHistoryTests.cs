using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Logic.Elections;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Observation.History;
using WebEtcd.Shared.Observation;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.History;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Observation.History;

/// <summary>The files *.events were written by members of the release 0.26.12291458, whose events have a text but no details.</summary>
public sealed class ReleasedHistoryTests
{
    private const string Folder = "/store-history";

    /// <summary>n2 restarts, n3 is made leader and killed, n4 is added and promoted, n2 is removed, and n4 gets another URL.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Changes_by_hand_are_read_from_stored_events()
    {
        (ulong n1, ulong n2, ulong n3, ulong n4) = (0x28830214a0e740ad, 0xff899b30c6f59ca4, 0xa95007031035bc09, 0x99a25885dbc0805d);
        ClusterView view = ViewOf("by-hand.events", [Member(n1, "n1", "leader"), Member(n3, "n3"), Member(n4, "n4")]) with
        {
            Tenures =
            [
                new(n1, 0, 1) { VoterTerm = 0 },
                new(n2, 1, 2) { VoterTerm = 0, RemovedTerm = 4, Name = "n2" },
                new(n3, 2, 3) { VoterTerm = 0 },
                new(n4, 3, 4) { AddedTerm = 4, VoterTerm = 4 },
            ],
        };
        Assert.Equal(
            [
                "n4 was down for 11 s",
                "Member n4 has changed",
                "Member n2 was removed",
                "Member n4 was added, and promoted to a voter",
                "n1 replaced n3 as leader (no leader for 606 ms · the process of n3 ended · n3 was down for 17 s)",
                "n2 handed leadership to n3 (n2 was down for 11 s)",
                "n1, n2 and n3 started (n2 became leader)",
                "term 2: Elected, Start, 3 voters",
                "term 3: Elected, Handover, 3 voters",
                "term 3: Joined, Unknown, 3 voters",
                "term 4: Elected, ProcessEnded, 3 voters",
                "term 4: Joined, Unknown, 3 voters",
                "term 4: Joined, Unknown, 3 voters",
                "term 4: Joined, Unknown, 3 voters",
                "n4 was a learner for 9188 ms",
            ],
            Tell(view));
    }

    /// <summary>n2 loses its data directory. Then the leader n3 finds damage. Both are replaced. At last all are stopped.</summary>
    [Fact]
    public void Replacements_with_join_are_read_from_stored_events()
    {
        (ulong n1, ulong n2, ulong n3) = (0xb67bc6dfc61faf70, 0x446aa0eca5723aac, 0x764ea23376803a1b);
        ClusterView view = ViewOf("with-join.events", [Member(n1, "n1"), Member(n2, "n2", "leader"), Member(n3, "n3")]) with
        {
            Tenures =
            [
                new(n1, 0, 1) { VoterTerm = 0 },
                new(0x97732526dde536da, 1, 2) { VoterTerm = 0, RemovedTerm = 3, Name = "n2" },
                new(n2, 1, 4) { AddedTerm = 3, VoterTerm = 3 },
                new(0x41c26ca402609c66, 2, 3) { VoterTerm = 0, RemovedTerm = 4, Name = "n3" },
                new(n3, 2, 5) { AddedTerm = 4, VoterTerm = 4 },
            ],
        };
        Assert.Equal(
            [
                "n2 handed leadership to n1",
                "n3 is unreachable",
                "Member n3 was replaced (because its data is damaged (/tmp/ev/join/n3/member/store-1/rev.log.00000000 "
                + "at offset 64: the record of revision 2.0 is damaged: its checksum does not match). The disk may be failing.)",
                "n3 handed leadership to n2",
                "Member n2 was replaced (because it came back with an empty data directory, so its former self is removed)",
                "n3 replaced n2 as leader (no leader for 464 ms · the process of n2 ended · n2 was unreachable for 6.6 s)",
                "n1 and n3 started (n2 became leader)",
                "n2 started",
                "term 2: Elected, Start, 3 voters",
                "term 3: Elected, ProcessEnded, 3 voters",
                "term 3: Joined, Unknown, 2 voters",
                "term 4: Elected, Handover, 3 voters",
                "term 4: Joined, Unknown, 2 voters",
                "term 5: Elected, Handover, 3 voters",
                "n2 was a learner for 10321 ms",
                "n3 was a learner for 12034 ms",
            ],
            Tell(view));
    }

    private static MemberView Member(ulong id, string name, string role = "follower") =>
        new() { MemberId = id, Name = name, Reachable = true, Raft = new RaftView { Role = role, Term = 4 } };

    private static ClusterView ViewOf(string file, MemberView[] members)
    {
        using Stream resource = typeof(ReleasedHistoryTests).Assembly.GetManifestResourceStream(file)!;
        byte[] bytes = new byte[resource.Length];
        resource.ReadExactly(bytes);
        SimulatedDisk disk = new();
        disk.CreateDirectory(Folder);
        using (IDiskFile stored = disk.Open($"{Folder}/events-00000001", DiskOpenMode.CreateNew))
        {
            stored.Write(0, bytes);
        }

        EventLedger ledger = new(500);
        HistoryStore store = new(disk, Folder, 64 << 20, (path, offset) => Assert.Fail($"{path} is damaged at offset {offset}"));
        new EventHistory(store, ledger).Resume(members[0].MemberId, 500);
        return new ClusterView(1, members[0].MemberId, members, ledger.Recent, []);
    }

    /// <summary>The incidents, newest first; then the elections, and how long each added member was a learner.</summary>
    private static string[] Tell(ClusterView view)
    {
        DateTimeOffset now = view.RecentEvents[^1].At;
        ElectionHistory history = ElectionHistoryReader.Read(view, view.RecentEvents, now);
        return
        [
            .. EventDigest.Important(view, now).Select(item => item.Note.Length > 0 ? $"{item.Text} ({item.Note})" : item.Text),
            .. history.Elections.Select(item => $"term {item.Term}: {item.Outcome}, {item.Cause}, {item.Voters} voters"),
            .. history.Periods.Where(period => period.VoterFrom > period.From)
                .Select(period => $"{period.Name} was a learner for {(long)(period.VoterFrom - period.From).TotalMilliseconds} ms"),
        ];
    }
}
