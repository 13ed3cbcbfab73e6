using WebEtcd.Node.Observation;
using WebEtcd.Peers;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Node.Tests.Observation;

public sealed class CertificateRefusalFindingTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 31, 12, 0, 0, TimeSpan.Zero);
    private static readonly string OwnAuthority = new AuthorityName(AuthorityKind.Members, "0123abcd", 1, "4567abcd").Subject;

    [Theory]
    [InlineData(26, "it is not valid before tomorrow", "at least 26 h ahead of")]
    [InlineData(-26, null, "at least 2 h behind")]
    [InlineData(-100, "it has expired", "at least 76 h behind")]
    public void A_clock_that_is_far_off_is_named_on_both_sides(int hoursAhead, string? problem, string cause)
    {
        Finding finding = CertificateRefusalFinding.Of("n3", Issued(Now.AddHours(hoursAhead)) with { Problem = problem }, Now);
        Assert.Equal(FindingCodes.MemberClockFarOff, finding.Code);
        Assert.Contains(cause, finding.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-23)]
    [InlineData(3)]
    public void Another_problem_is_not_blamed_on_the_clock(int hoursAhead)
    {
        Finding finding = CertificateRefusalFinding.Of("n3", Issued(Now.AddHours(hoursAhead)) with { Problem = "its generation has ended" }, Now);
        Assert.Equal(FindingCodes.MemberCertificateRefused, finding.Code);
        Assert.EndsWith("its generation has ended.", finding.Cause, StringComparison.Ordinal);
        Assert.Contains("secret file", finding.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void The_dates_of_another_authority_show_no_clock()
    {
        Finding finding = CertificateRefusalFinding.Of("n3", new ShownCertificate("CN=company", Now.AddDays(-300), Now.AddDays(65)), Now);
        Assert.Equal("n3 may not accept this node's certificate", finding.Title);
        Assert.Contains("--peer-trusted-ca-file", finding.NextStep, StringComparison.Ordinal);
    }

    private static ShownCertificate Issued(DateTimeOffset at) => new(OwnAuthority, at - Authority.Backdating, at.AddHours(48));
}
