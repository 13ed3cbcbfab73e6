using System.Collections.Concurrent;
using WebEtcd.Node.Consoles;
using WebEtcd.Node.Options;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Standby;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Consoles;

public sealed class SourceSurveyTests
{
    private const ulong ClusterId = 7;
    private static readonly RunningSource Unknown = new("n1:1", ClusterId);

    [Fact]
    public void The_leader_of_the_newest_term_counts_and_changes_become_events()
    {
        RunningSource first = Update(Unknown, Answer(1, leader: 1, term: 2), Answer(2, leader: 1, term: 2), Answer(3, leader: 1, term: 2));
        Assert.Empty(first.Events);

        // n1 is cut off and still believes that it leads.
        ProbeResult alarmed = Answer(2, leader: 2, term: 3, "memberID:2 alarm:NOSPACE ", "etcdserver: no leader");
        RunningSource next = Update(first, Answer(1, leader: 1, term: 2), alarmed, new ProbeResult(new Uri("http://n3:1"), null, null, "refused"));
        Assert.Equal((2UL, 3UL), (next.LeaderId, next.Term));
        Assert.Equal([new SourceAlarm(2, "NOSPACE")], next.Alarms);
        Assert.Equal("refused", next.Members[2].Problem);
        Assert.Equal(["n2 is leader in term 3", "n3 stopped answering", "The alarm NOSPACE was raised"], next.Events.Select(item => item.Text));
    }

    [Fact]
    public void A_refused_login_is_not_silence_and_ends_with_the_next_answer()
    {
        RunningSource first = Update(Unknown, Answer(1, leader: 1, term: 2));
        RunningSource refused = Update(first, new ProbeResult(new Uri("http://n1:1"), null, null, "denied") { RefusesLogin = true });
        Assert.Equal([true, false, false], refused.Members.Select(member => member.RefusesLogin));
        Assert.Contains("n1 refuses the login", refused.Events.Select(item => item.Text));
        Assert.False(Update(refused, Answer(1, leader: 1, term: 2)).Members[0].RefusesLogin);
    }

    [Theory]
    [InlineData(true, "is a learner")]
    [InlineData(false, "gRPC proxy")]
    public async Task An_endpoint_that_shows_no_member_is_named_for_what_it_is(bool isLearner, string message)
    {
        ProbeResult answer = Answer(1, leader: 1, term: 2) with { Members = isLearner ? null : [new Member { Name = "proxy", ClientURLs = { "n1:1" } }] };
        using var directory = ConsoleDirectory.Create(Path.GetTempPath());
        IOException error = await Assert.ThrowsAsync<IOException>(() => ClusterConsole.AnnounceAsync(Update(Unknown, answer), directory, TextWriter.Null));
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_answer_of_another_cluster_is_not_shown()
    {
        ProbeResult foreign = Answer(2, leader: 2, term: 90);
        foreign.Status!.Header.ClusterId = ClusterId + 1;
        RunningSource source = Update(Unknown, Answer(1, leader: 1, term: 2), foreign);
        Assert.Equal(1UL, source.LeaderId);
        Assert.Null(source.Members[1].Status);
    }

    [Theory]
    [InlineData("https://127.0.0.1:2379", "https://10.0.0.1:2379 http://10.0.0.2:2379 unix://a:1 nonsense", "https://10.0.0.1:2379")]
    [InlineData("http://127.0.0.1:9999", "http://localhost:2379 http://0.0.0.0:2379", "")]
    [InlineData("http://far:2379", "http://localhost:2379 http://b:2379", "http://b:2379")]
    [InlineData("http://127.0.0.1:2379", "http://localhost:2379 http://localhost:22379", "http://localhost:2379 http://localhost:22379")]
    public void Found_addresses_neither_give_up_tls_nor_lead_to_another_local_program(string named, string advertised, string expected) =>
        Assert.Equal(expected, Find(new FollowOptions { Endpoints = [new Uri(named)] }, advertised));

    [Theory]
    [InlineData("http://127.0.0.1:2379", "http://a:2379 http://b:2379", false, "")]
    [InlineData("http://127.0.0.1:2379", "http://127.0.0.1:2379 http://127.0.0.1:22379", false, "")]
    [InlineData("http://balancer:2379", "http://a:2379 https://b:2379", false, "https://b:2379")]
    [InlineData("https://127.0.0.1:2379", "https://a:2379", true, "")]
    [InlineData("http://a:2379", "http://a:2379 http://b:2379", false, "http://a:2379 http://b:2379")]
    public void A_password_goes_only_to_verified_members_or_into_the_named_network(string named, string advertised, bool trustsAll, string expected) =>
        Assert.Equal(expected, Find(new FollowOptions { Endpoints = [new Uri(named)], User = "root", SkipsVerification = trustsAll }, advertised));

    [Fact]
    public void A_member_is_skipped_only_if_it_is_not_asked_and_the_named_endpoints_answer()
    {
        RunningSource source = Update(Unknown, Answer(1, leader: 1, term: 2));
        Uri[] asked = [new("http://n2:1")];
        Assert.Equal([false, false, true], SourcePicture.MarkSkipped(source, asked, isComplete: true).Members.Select(member => member.IsSkipped));
        Assert.DoesNotContain(SourcePicture.MarkSkipped(source, asked, isComplete: false).Members, member => member.IsSkipped);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_connection_of_a_console_cannot_fence_hash_or_compact(bool allowsWrites)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        ConcurrentQueue<string> calls = [];
        await using ScriptedMember member = await ScriptedMember.StartAsync((method, _) =>
        {
            calls.Enqueue(method);
            return new RangeResponse();
        });
        using var connection = new SourceConnection(new FollowOptions
        {
            Endpoints = [member.Address],
            IsConsole = true,
            ForwardsWrites = allowsWrites,
            ConnectTimeout = TimeSpan.FromMinutes(1),
        });
        await using EtcdSource source = connection.OpenSource();

        await Assert.ThrowsAnyAsync<FollowSourceException>(() => source.FenceAsync(cancellation));
        await Assert.ThrowsAnyAsync<FollowSourceException>(() => source.HashAsync(0, cancellation));
        await Assert.ThrowsAnyAsync<FollowSourceException>(() => connection.CallAsync(SourceMethods.Compact, new CompactionRequest(), cancellation));
        Exception? refusal = await Record.ExceptionAsync(() => connection.CallAsync(SourceMethods.Put, new PutRequest(), cancellation));

        Assert.Equal(allowsWrites, refusal is null);
        Assert.Equal(allowsWrites ? "Range Put" : "Range", string.Join(' ', calls));
    }

    private static string Find(FollowOptions source, string advertised) =>
        string.Join(' ', UrlText.Of(SourceSurvey.FindAddresses(source, advertised.Split(' '))));

    private static RunningSource Update(RunningSource last, params ProbeResult[] results) => SourcePicture.Update(last, results, DateTimeOffset.UnixEpoch);

    private static ProbeResult Answer(ulong id, ulong leader, ulong term, params string[] errors)
    {
        var status = new StatusResponse
        {
            Header = new ResponseHeader { ClusterId = ClusterId, MemberId = id },
            Leader = leader,
            RaftTerm = term,
            RaftAppliedIndex = term,
            Errors = { errors },
        };
        Member[] members = [.. Enumerable.Range(1, 3).Select(i => new Member { ID = (ulong)i, Name = $"n{i}", ClientURLs = { $"http://n{i}:1" } })];
        return new ProbeResult(new Uri($"http://n{id}:1"), status, members, null);
    }
}
