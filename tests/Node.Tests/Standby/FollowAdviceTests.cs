using WebEtcd.Node.Options;
using WebEtcd.Node.Standby;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>What a copy tells its operator about its port and its access to the source.</summary>
public sealed class FollowAdviceTests
{
    private const string PlainSource = "--follow=http://etcd-1:2379";
    private const string TlsSource = "--follow=https://etcd-1:2379";
    private const string Tls = " --advertise-client-urls=https://localhost:2379 --cert-file=s.crt --key-file=s.key";
    private const string TlsPort = Tls + " --listen-client-urls=https://localhost:2379";
    private const string TwoPorts = Tls + " --listen-client-urls=https://localhost:2379,http://localhost:2378";
    private const string Demands = " --trusted-ca-file=ca.crt --client-cert-auth";
    private static readonly FollowStatus Status = new(FollowPhase.Following, "https://etcd-1:2379", 1, 1, null, null, 0, null, null);

    [Theory]
    [InlineData(PlainSource, false, null)]
    [InlineData(TlsSource, false, "TLS")]
    [InlineData(TlsSource + TlsPort, false, null)]
    [InlineData(TlsSource, true, "a client certificate")]
    [InlineData(TlsSource + TlsPort, true, "a client certificate")]
    [InlineData(TlsSource + TwoPorts + Demands, true, "a client certificate")]
    [InlineData(TlsSource + TlsPort + Demands, true, null)]
    public void A_port_that_demands_less_than_the_source_is_a_finding(string flags, bool sendsCertificate, string? missing)
    {
        NodeOptions options = Parse(flags);
        options.Follow.CertFile = sendsCertificate ? "client.crt" : null;

        Finding? finding = FollowFindings.FindOpenPort(options, Status);

        Assert.Equal(missing is null, finding is null);
        Assert.Contains(missing is null ? "" : $"use {missing},", finding?.Cause ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(FollowPhase.Following, false, true)]
    [InlineData(FollowPhase.Following, true, false)]
    [InlineData(FollowPhase.Independent, false, false)]
    public void The_finding_warns_of_a_takeover_only_where_one_is_possible(FollowPhase phase, bool isReadOnly, bool warns)
    {
        Finding? finding = FollowFindings.FindOpenPort(Parse(TlsSource), Status with { Phase = phase, IsReadOnly = isReadOnly });

        Assert.Equal(warns, finding!.Cause.Contains("takeover", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_refused_standby_with_keys_is_told_to_check_the_flag_and_to_save_a_backup(bool hasSameId, bool hasKeys)
    {
        string problem = hasSameId ? StandbyRefusal.OfSameClusterId("etcd-1", hasKeys) : StandbyRefusal.OfOtherHistory("etcd-1", hasKeys);

        Finding finding = Assert.Single(new FollowFindings(new FixedFollow(Status with { Problem = problem }), Parse(PlainSource)).FindProblems());

        Assert.DoesNotContain("--follow", finding.Cause, StringComparison.Ordinal);
        Assert.Matches(hasKeys ? "First check that --follow .* remove --follow .* save a backup .* move the" : "^(?!.*backup).* move the", finding.NextStep);
    }

    [Theory]
    [InlineData(0, 0, "")]
    [InlineData(2, 0, "source-still-changes")]
    [InlineData(0, 90, "source-has-late-keys")]
    [InlineData(2, 90, "source-still-changes source-has-late-keys")]
    public void A_key_that_was_put_after_the_takeover_is_a_warning_whatever_the_rate(double rate, long putAfter, string codes)
    {
        FixedFollow follow = new(Status with { Phase = FollowPhase.Independent, SourceWritesPerSecond = rate, PutAfterRevision = putAfter });

        Assert.Equal(codes, string.Join(' ', new FollowFindings(follow, Parse(PlainSource)).FindProblems().Select(finding => finding.Code)));
    }

    [Theory]
    [InlineData(0, "source-unreachable")]
    [InlineData(90, "source-has-late-keys")]
    public void A_source_that_refuses_the_check_for_late_writes_is_a_warning_until_one_is_known(long putAfter, string code)
    {
        FixedFollow follow = new(Status with { Phase = FollowPhase.Independent, SourceRefusal = "Wrong password.", PutAfterRevision = putAfter });

        Assert.Equal(code, $"{Assert.Single(new FollowFindings(follow, Parse(PlainSource)).FindProblems()).Code}");
    }

    [Theory]
    [InlineData(FollowPhase.Copying, 1, "Reads here fail")]
    [InlineData(FollowPhase.Copying, 2, "state of revision 2")]
    [InlineData(FollowPhase.Following, 1, "state of revision 1")]
    public void The_finding_says_whether_reads_work(FollowPhase phase, long revision, string expected)
    {
        FixedFollow follow = new(Status with { Phase = phase, Revision = revision, Problem = "no answer" });

        Assert.Contains(expected, Assert.Single(new FollowFindings(follow, Parse(PlainSource)).FindProblems()).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_password_that_the_source_refuses_names_the_flag()
    {
        string hint = SourceHints.For(new Uri("http://etcd-1:2379"), "etcdserver: authentication failed, invalid user ID or password", null);

        Assert.Contains("password of --follow-user", hint, StringComparison.Ordinal);
    }

    private static NodeOptions Parse(string flags) => NodeOptionsParser.Parse(flags.Split(' '), new Dictionary<string, string?>()).Options!;

    private sealed record FixedFollow(FollowStatus Current) : IFollowService
    {
        public Task<HistoryComparison> CompareAsync(CallContext call) => throw new NotSupportedException();

        public IAsyncEnumerable<TakeOverStep> TakeOverAsync(TakeOverOptions options, CallContext call) => throw new NotSupportedException();

        public Task ReturnToSourceAsync(CallContext call) => throw new NotSupportedException();
    }
}
