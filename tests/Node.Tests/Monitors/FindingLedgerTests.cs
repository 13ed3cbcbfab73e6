using WebEtcd.Node.Monitors;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Node.Tests.Monitors;

public sealed class FindingLedgerTests
{
    private static readonly DateTimeOffset Start = new(2030, 1, 31, 12, 0, 0, TimeSpan.Zero);
    private readonly FindingLedger _ledger = new();

    [Fact]
    public void A_lasting_finding_is_reported_at_its_begin_and_end()
    {
        Assert.Empty(Update(0, Finding()));
        Assert.Empty(Update(5, Finding()));
        Assert.False(Assert.Single(Update(10, Finding())).IsOver);
        Assert.Empty(Update(15, Finding()));
        Assert.Empty(Update(20));
        Assert.True(Assert.Single(Update(45)).IsOver);
        Assert.Empty(Update(50));
    }

    [Fact]
    public void A_finding_that_may_be_mended_within_seconds_is_reported_at_once() =>
        Assert.False(Assert.Single(Update(0, Finding() with { IsNotifiedAtOnce = true })).IsOver);

    [Fact]
    public void A_short_finding_is_not_reported()
    {
        Assert.Empty(Update(0, Finding()));
        Assert.Empty(Update(5));
        Assert.Empty(Update(10, Finding()));
        Assert.Empty(Update(15));
    }

    [Fact]
    public void A_short_interruption_does_not_end_a_finding()
    {
        Update(0, Finding());
        Assert.Single(Update(10, Finding()));
        Assert.Empty(Update(15));
        Assert.Empty(Update(20, Finding()));
    }

    [Fact]
    public void Advice_is_not_reported()
    {
        Update(0, Finding(FindingLevel.Advice));
        Assert.Empty(Update(60, Finding(FindingLevel.Advice)));
    }

    private IReadOnlyList<Notification> Update(int seconds, params Finding[] findings) => _ledger.Update(findings, Start + TimeSpan.FromSeconds(seconds));

    private static Finding Finding(FindingLevel level = FindingLevel.Error) => new(level, FindingCodes.NoQuorum, "No quorum", "Two are gone.", "Start them.");
}
