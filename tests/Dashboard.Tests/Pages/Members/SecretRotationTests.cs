using Bunit;
using WebEtcd.Dashboard.Pages.Members;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Members;

/// <summary>
/// A word describes a member: its generations, the signing one first, or - for no file. Marks: ? unreachable, c an old connection,
/// s shows another certificate, a accepts others, x has its own generation 2, w a withdrawal, u a user connected.
/// </summary>
public sealed class SecretRotationTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);

    [Theory]
    [InlineData("- - -", RotationState.Unused, null, "")]
    [InlineData("1 1 1", RotationState.Settled, "trust", "")]
    [InlineData("12 1 1", RotationState.Copying, null, "on infra1, infra2 is older than that on infra0")]
    [InlineData("12 12 12", RotationState.ReadyToSwitch, "switch", "trust generation 2, and still sign with generation 1")]
    [InlineData("12 12 1?", RotationState.Unchecked, null, "cannot reach infra2")]
    [InlineData("12 12 12?", RotationState.Unchecked, null, "cannot reach infra2")]
    [InlineData("12 21 12", RotationState.Copying, null, "older than that on infra1")]
    [InlineData("21 21c 21", RotationState.OldConnectionsOpen, "finish", "1 on infra1")]
    [InlineData("21 21 21", RotationState.ReadyToFinish, "finish", "sign with generation 2, and still trust generation 1")]
    [InlineData("21 21 2", RotationState.Copying, null, "older than that on infra2")]
    [InlineData("2 23 2", RotationState.Copying, null, "older than that on infra1")]
    [InlineData("2 2 2", RotationState.Settled, "trust", "")]
    [InlineData("12 12x 12", RotationState.Conflicting, null, "One is on infra0, infra2, and another on infra1")]
    [InlineData("1w 1 1w", RotationState.WithdrawalMissing, null, "1 on infra0, infra2; 0 on infra1")]
    [InlineData("1w 1w 1w", RotationState.Settled, "trust", "")]
    [InlineData("1sa - -", RotationState.FileMissing, null, "missing on infra1, infra2")]
    [InlineData("1a 1sa 1sa", RotationState.OtherCertificatesShown, null, "on infra1, infra2")]
    [InlineData("1 1a 1", RotationState.OtherCertificatesAccepted, null, "on infra1")]
    [InlineData("12s 12s 12s", RotationState.ReadyToSwitch, "switch", "")]
    [InlineData("-? 1? -?", RotationState.Unchecked, null, "")]
    public void A_step_is_offered_only_when_all_members_have_made_the_one_before(string members, RotationState state, string? step, string cause)
    {
        var rotation = SecretRotation.Of(ViewOf(members).Members);

        Assert.Equal((state, step is null ? null : $"webetcd tls rotate {step} DIR"), (rotation.State, rotation.Command));
        Assert.Contains(cause, rotation.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1 1 1", null)]
    [InlineData("1 1 1?", null)]
    [InlineData("12 12 1?", FindingLevel.Advice)]
    [InlineData("21 21 21", FindingLevel.Advice)]
    [InlineData("12 12x 12", FindingLevel.Warning)]
    [InlineData("1w 1w 1", FindingLevel.Warning)]
    public void An_unfinished_rotation_is_a_finding(string members, FindingLevel? level) => Assert.Equal(
        level,
        ClusterFindings.Of(ViewOf(members)).SingleOrDefault(finding => finding.Code == FindingCodes.SecretFile)?.Level);

    [Fact]
    public void The_card_shows_the_generations_of_each_member_and_the_next_command()
    {
        Assert.Empty(Render("- - -").FindAll(".secret"));
        Assert.Empty(Render("21 12 -").FindAll(".command"));
        Assert.Equal(
            ["generation 2", "generation 1", "1", "generation 1", "generation 2", "0", "no secret file"],
            Render("21w 12 -").FindAll("td").Select(cell => cell.FirstChild!.TextContent.Trim()));
        Assert.Equal("webetcd tls rotate switch DIR", Render("12 12 12").Find(".command code").TextContent);
    }

    [Fact]
    public void Only_root_sees_the_certificates_in_use_and_whose_are_not_known()
    {
        Assert.DoesNotContain("shop", Render("1u 1u 1?").Markup, StringComparison.Ordinal);
        string text = Render("1u 1u 1?", isRoot: true).Find(".secret__clients").TextContent;
        Assert.Contains("2 on infra0, 2 on infra1", text, StringComparison.Ordinal);
        Assert.Contains("The connections of infra2 are not known", text, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private IRenderedComponent<SecretCard> Render(string members, bool isRoot = false) =>
        _context.Render<SecretCard>(card => card.Add(one => one.View, ViewOf(members)).Add(one => one.IsRoot, isRoot));

    private static ClusterView ViewOf(string members)
    {
        ClusterView view = Views.Cluster(3);
        return view with { Members = [.. view.Members.Zip(members.Split(' '), Describe)] };
    }

    private static MemberView Describe(MemberView member, string word) => member with
    {
        Reachable = !word.Contains('?', StringComparison.Ordinal),
        Secret = new SecretView
        {
            Generations =
            [
                .. word.Where(char.IsAsciiDigit).Select(digit => new GenerationView
                {
                    Number = digit - '0',
                    Id = digit == '2' && word.Contains('x', StringComparison.Ordinal) ? "other" : "usual",
                    EndsAt = Views.Start.AddYears(10),
                }),
            ],
            KnowsWithdrawals = true,
            Withdrawals = word.Count(mark => mark == 'w'),
            WithdrawalDigest = string.Concat(word.Where(mark => mark == 'w')),
            InUse = [.. word.Where(mark => mark == 'u').Select(_ => new CertificateUseView { Serial = "0A", User = "shop", Connections = 2 })],
            OldConnections = word.Count(mark => mark == 'c'),
            ShowsOtherCertificate = word.Contains('s', StringComparison.Ordinal),
            AcceptsOtherCertificates = word.Contains('a', StringComparison.Ordinal),
        },
    };
}
