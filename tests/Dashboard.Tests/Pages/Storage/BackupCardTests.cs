using WebEtcd.Dashboard.Pages.Storage;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Storage;

public sealed class BackupCardTests : IAsyncDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 1, 31, 3, 0, 0, TimeSpan.Zero);
    private readonly DashboardContext _context = new();

    [Theory]
    [InlineData(true, "scheduled backups, encrypted, into s3://bucket/folder.")]
    [InlineData(false, "scheduled backups, into s3://bucket/folder.")]
    public void The_card_names_the_target_of_scheduled_backups(bool areEncrypted, string words)
    {
        BackupState state = new("s3://bucket/folder", areEncrypted, Now.AddHours(-1), 1000, Problem: null, Now.AddHours(5));
        string text = _context.Render<BackupCard>(card => card.Add(c => c.Schedule, state).Add(c => c.Now, Now)).Find("#backup").TextContent;
        Assert.Contains(words, text, StringComparison.Ordinal);
        Assert.Contains("Next: 08:00:00", text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_card_says_how_much_a_disaster_would_lose()
    {
        var changes = new ContinuousBackupState("/backups", IsStandby: false)
        {
            CoveredFrom = Now.AddHours(-1),
            UnsavedRevisions = 12,
            UnsavedTime = TimeSpan.FromSeconds(40),
            Problem = "The disk is full.",
        };
        var state = new BackupState("/backups", AreEncrypted: false, Now.AddHours(-1), 1000, Problem: null, Now.AddHours(5)) { Continuous = changes };
        string text = _context.Render<BackupCard>(card => card.Add(c => c.Schedule, state).Add(c => c.Now, Now)).Find("#backup").TextContent;
        Assert.Contains(". A disaster would lose the changes of the last 40 s now (12 revisions).", text, StringComparison.Ordinal);
        Assert.Matches(@"Saving failed\.\s*The disk is full\.", text);
    }

    [Fact]
    public void The_card_of_a_member_that_is_behind_reports_no_failed_save()
    {
        var changes = new ContinuousBackupState("/backups", IsStandby: false) { IsMemberBehind = true, Problem = "The wait timed out." };
        var state = new BackupState("/backups", AreEncrypted: false, Now.AddHours(-1), 1000, Problem: null, Now.AddHours(5)) { Continuous = changes };
        string text = _context.Render<BackupCard>(card => card.Add(c => c.Schedule, state).Add(c => c.Now, Now)).Find("#continuous-backup").TextContent;
        Assert.Contains("The wait timed out.", text, StringComparison.Ordinal);
        Assert.DoesNotContain("Saving failed", text, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
