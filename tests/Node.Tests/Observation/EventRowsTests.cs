using WebEtcd.Node.Observation;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Observation;

namespace WebEtcd.Node.Tests.Observation;

public sealed class EventRowsTests
{
    /// <summary>The texts are those of releases. Some of them the program no longer writes.</summary>
    [Theory]
    [InlineData("MemberAdded", 7, "Member 7 votes", MemberStep.Voter, "", "")]
    [InlineData("MemberAdded", 7, "Member 7 learns", MemberStep.Learner, "", "")]
    [InlineData("MemberAdded", 7, "Member 7 is a voter", MemberStep.Voter, "", "")]
    [InlineData("MemberAdded", 7, "Member 7 is a learner", MemberStep.Learner, "", "")]
    [InlineData("JoinStep", 7, "n3 hands leadership over before it leaves: too many", MemberStep.Handover, "", "too many")]
    [InlineData("JoinStep", 7, "The leader has damaged data, and hands leadership over to n1", MemberStep.Handover, "", "")]
    [InlineData("JoinStep", 7, "n3 is replaced: its data is damaged (a: b)", MemberStep.DamageRemoval, "", "its data is damaged (a: b)")]
    [InlineData("JoinStep", 7, "n3 stops, and is to be replaced: its store differs", MemberStep.None, "", "its store differs")]
    [InlineData("JoinStep", 7, "The learner n4 is removed: undamaged waits", MemberStep.None, "", "undamaged waits")]
    [InlineData("JoinWaits", 0, "rack 1 waits to join. Too early. Wait.", MemberStep.None, "rack 1", "Too early. Wait.")]
    [InlineData("JoinWaits", 7, "n3 waits to be replaced. Its data is damaged.", MemberStep.None, "n3", "Its data is damaged.")]
    [InlineData("BackupSaved", 0, "Backup saved: s3://bucket/folder/n1.db", MemberStep.None, "n1.db", "")]
    public void A_row_of_a_release_gets_its_detail_from_its_text(
        string kind, ulong other, string text, MemberStep step, string name, string cause) =>
        Assert.Equal(new EventDetail { Step = step, Name = name, Cause = cause }, Read(kind, other, text).Detail);

    [Theory]
    [InlineData("MemberAdded", 7, "Member 7 has changed")]
    [InlineData("MemberRemoved", 7, "Member 7 is removed")]
    [InlineData("JoinStep", 0, "n1 joins the cluster: its data directory was empty")]
    [InlineData("JoinWaits", 0, "")]
    [InlineData("BackupSaved", 0, "")]
    [InlineData("NodeStarted", 0, "Member n1 is a voter")]
    public void Other_rows_get_no_detail(string kind, ulong other, string text) => Assert.Null(Read(kind, other, text).Detail);

    [Theory]
    [InlineData("Learner", MemberStep.Learner)]
    [InlineData("OfALaterRelease", MemberStep.None)]
    public void The_text_of_a_row_with_a_detail_is_not_read(string step, MemberStep expected) =>
        Assert.Equal(expected, Read("MemberAdded", 7, "Member 7 is a voter", new EventDetailRow { Step = step }).Detail?.Step);

    [Fact]
    public void An_event_that_also_arrives_through_a_released_member_is_kept_once_and_whole()
    {
        ClusterEvent own = Read("MemberAdded", 7, "Member 7 is a voter", new EventDetailRow { Step = "Voter" });
        EventRow relayed = EventRows.Of(own);
        relayed.Detail = null;
        EventLedger ledger = new(10);
        EventRelay.Receive(ledger, [new RelayedRun { MemberId = own.MemberId, Epoch = own.Epoch, Events = { relayed } }]);
        ledger.Add([own]);
        Assert.Equal([own], ledger.Recent);
    }

    private static ClusterEvent Read(string kind, ulong other, string text, EventDetailRow? detail = null) =>
        EventRows.Read(new EventRow { Sequence = 1, Kind = kind, OtherMemberId = other, Text = text, Detail = detail }, 1, 1000)!;
}
