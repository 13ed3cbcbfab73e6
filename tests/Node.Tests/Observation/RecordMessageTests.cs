using System.Reflection;
using Google.Protobuf;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Tests.Observation.Fakes;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Node.Tests.Observation;

/// <summary>Members of different versions exchange observations while a cluster is upgraded.</summary>
public sealed class RecordMessageTests
{
    /// <summary>A response of version 0.1.0, with <see cref="ObservedViews"/>.Member(2) and an event.</summary>
    private const string Released = "CGMQgKC8rdP+kgMa/QIIAhICbjIaBTAuMS4wIIDatZ7S/pIDKlsKBmxlYWRlchAHGAIgZChjMGU4AkACSAJSGggCEglyZXBsaWNhdGUYYiBmKAEwATgDWJwDUhwIAxIIc25hcHNob3QYYiBmKAEwAT"
        + "gDQFpIBFAKoAEMqAEDsAEEMiEIkQcQoAYYgAEgAygCMAE4BECA0IYDSOCjtwJQgICAgAg6WAgCEAEYBSCAgIBAKgkI6AcQuBcYqEYwtAk4wPSVgNP+kgNAqMACSMwIUhMvdmFyL2xpYi9uMS53ZWJl"
        + "dGNkWIDo0ryxAmIRAAPIAdgErAJQDAUDAAAAAAFCYQkAAAAAAEBFQBEAAAAAAGBzQBkAAAAAAAAQQCEAAAAAAABWQCoJCNAPEIgnGOBdMgkI6AcQ0A8YoB84BkCAsOMtSZqZmZmZmR1AogEJCLgXEP"
        + "AuGNg2qgEICGQQkAMY0A9KGwgCEAEYgOiDu9L+kgMgnAMowIWwrdP+kgMwB0oLCAMYgJLukNP+kgMiIAgFEICgvK3T/pIDGAciC1ZvdGVSZWZ1c2VkMANSAm5v";

    private static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Messages_equal_those_of_a_released_version()
    {
        ObserveAnswer answer = ObserveAnswer.Parser.ParseFrom(Convert.FromBase64String(Released));
        MemberView heard = RecordMessage<MemberView>.Read(answer.Member, TimeSpan.Zero);
        Assert.Equivalent(ObservedViews.Member(2, Now) with { Reachable = false, ObservedAt = default }, heard, strict: true);

        answer.Member = RecordMessage<MemberView>.Write(ObservedViews.Member(2, Now));
        Assert.Equal(Released, Convert.ToBase64String(answer.ToByteArray()));
    }

    [Fact]
    public void Fields_that_an_older_member_does_not_send_have_defaults()
    {
        Assert.Equivalent(new MemberView(), RecordMessage<MemberView>.Read(ByteString.Empty, TimeSpan.FromHours(1)), strict: true);
        Assert.Equivalent(new MemberView(), RecordMessage<MemberView>.Read(RecordMessage<MemberView>.Write(new MemberView()), TimeSpan.FromHours(1)), strict: true);

        // From a version with other buckets for syncs.
        var counts = ByteString.CopyFrom([0x62, 3, 7, 8, 9]);
        Assert.Empty(RecordMessage<StorageView>.Read(counts, TimeSpan.Zero).SyncCounts);
    }

    [Fact]
    public void A_disk_that_lacks_no_entry_differs_from_one_that_is_not_reported() =>
        Assert.Equal(0UL, RecordMessage<RaftView>.Read(RecordMessage<RaftView>.Write(new RaftView { UnsyncedEntries = 0 }), TimeSpan.Zero).UnsyncedEntries);

    [Fact]
    public void An_empty_wal_differs_from_one_that_is_not_reported()
    {
        Assert.Null(RoundTrip(new StorageView { ActiveSegments = 1 }).Wal);
        Assert.Equivalent(new WalView(), RoundTrip(new StorageView { Wal = new WalView() }).Wal, strict: true);
    }

    [Fact]
    public void A_wal_and_a_transfer_arrive_whole()
    {
        WalView wal = Views.Wal(Now) with { TakingIndex = 0, Segments = [new SegmentView { FileBytes = 512 }, .. Views.Wal(Now).Segments] };
        Assert.Equivalent(wal, RoundTrip(new StorageView { Wal = wal }).Wal, strict: true);
        var transfer = new TransferView { Index = 7, Bytes = 900, SentBytes = 300, StartedAt = Now, Duration = TimeSpan.Zero, Failure = "cut" };
        Assert.Equal(transfer, RoundTrip(new LinkView { Transfer = transfer }).Transfer);
    }

    [Fact]
    public void Fields_of_a_newer_member_are_ignored()
    {
        // Field 900 as a number, as a text and in a nested message; field 1 as a text, which is the wrong type.
        var news = ByteString.CopyFrom([0xa0, 0x38, 5, 0xa2, 0x38, 2, 65, 66, 0x32, 5, 0x08, 9, 0xa0, 0x38, 7, 0x0a, 1, 65]);
        Assert.Equivalent(new MemberView { Store = new StoreView { Revision = 9 } }, RecordMessage<MemberView>.Read(news, TimeSpan.Zero), strict: true);
    }

    [Fact]
    public void Damaged_messages_are_rejected()
    {
        ByteString whole = RecordMessage<MemberView>.Write(ObservedViews.Member(2, Now));
        Assert.Throws<InvalidProtocolBufferException>(() => RecordMessage<MemberView>.Read(ByteString.CopyFrom(whole.Span[..^3]), TimeSpan.Zero));
        Assert.Throws<ArgumentOutOfRangeException>(() => RecordMessage<MemberView>.Read(whole, TimeSpan.MaxValue));
    }

    [Fact]
    public void Every_property_of_a_view_has_a_field_number()
    {
        string[] ofTheServingNode =
        [
            nameof(MemberView.IsLearner), nameof(MemberView.Reachable), nameof(MemberView.ClientUrls), nameof(MemberView.PeerUrls), nameof(MemberView.ObservedAt), nameof(MemberView.ClockAhead),
        ];
        Type[] records =
        [
            typeof(MemberView), typeof(RaftView), typeof(ProgressView), typeof(LinkView), typeof(StoreView), typeof(StorageView), typeof(TrafficView),
            typeof(LatencyView), typeof(WalView), typeof(SegmentView), typeof(SnapshotView), typeof(TransferView), typeof(DashboardView),
        ];
        IEnumerable<string> without = records.SelectMany(record => record.GetProperties())
            .Where(property => property.CanWrite && !property.IsDefined(typeof(FieldNumberAttribute)))
            .Select(property => property.Name);
        Assert.Equal(ofTheServingNode, without);
    }

    private static T RoundTrip<T>(T record)
        where T : class, new() => RecordMessage<T>.Read(RecordMessage<T>.Write(record), TimeSpan.Zero);
}
