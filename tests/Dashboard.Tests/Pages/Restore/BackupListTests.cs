using Bunit;
using Microsoft.AspNetCore.Components.Forms;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Restore;

/// <summary>The list of backups while their location hangs, fails or changes.</summary>
public sealed class BackupListTests : IAsyncDisposable
{
    private const string ListButton = ".backups .actions button";

    private readonly DashboardContext _context = new();
    private readonly Bucket _bucket = new();
    private readonly SteppingTime _time = new();
    private readonly IRenderedComponent<KeysPage> _page;

    public BackupListTests()
    {
        _context.Services.AddSingleton<IBackupReadService>(_bucket).AddSingleton<TimeProvider>(_time);
        _page = _context.Open<KeysPage>("/ui/restore?prefix=app/&backup=1");
    }

    [Fact]
    public void An_upload_works_while_the_list_is_loading()
    {
        Assert.Equal("Reading the list of backups…", _page.Find(".backups [role=status]").TextContent);
        _page.FindComponent<InputFile>().UploadFiles(InputFileContent.CreateFromText("data", "mine.db"));
        Assert.Equal("mine.db", _page.WaitForElement(".bulk__subject .mono").TextContent);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_file_can_be_chosen_only_in_a_live_page()
    {
        await using DashboardContext first = new();
        first.Services.AddCascadingValue<HttpContext>(_ => new DefaultHttpContext());
        Assert.True(first.Open<KeysPage>("/ui/diff?prefix=app/&with=file").Find("input[type=file]").HasAttribute("disabled"));
        Assert.False(_page.Find("input[type=file]").HasAttribute("disabled"));
    }

    [Fact]
    public void A_failed_list_is_read_again_on_request()
    {
        _bucket.Answer.SetException(new EtcdException(StatusCode.FailedPrecondition, "Connection refused"));
        Assert.Equal("Connection refused", _page.WaitForElement(".backups [role=alert]").TextContent);
        _bucket.Hold("a.db");
        _page.Find(ListButton).Click();
        _page.WaitForElement(".backups__choice");
        Assert.Empty(_page.FindAll(".backups [role=alert]"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_failed_list_is_read_again_by_itself()
    {
        _bucket.Answer.SetException(new EtcdException(StatusCode.FailedPrecondition, "Connection refused"));
        _page.WaitForElement(".backups [role=alert]");
        _bucket.Hold("a.db");
        _time.Step(TimeSpan.FromSeconds(30));
        _context.Observer.Publish(_context.Observer.Current);
        Assert.Equal("a.db", _page.WaitForElement(".backups__choice .mono", DashboardContext.Patience).TextContent);
    }

    [Fact]
    public void Choosing_a_pruned_backup_reads_the_list_again()
    {
        _bucket.Answer.SetResult(Bucket.ListOf("old.db"));
        _page.WaitForElement(".backups__choice");
        _bucket.Hold("new.db");
        _page.Find(".backups__choice").Click();
        _page.WaitForAssertion(() => Assert.Equal("new.db", _page.Find(".backups__choice .mono").TextContent));
        Assert.Contains("pruned", _page.Find(".notice--error").TextContent, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private sealed class Bucket : IBackupReadService
    {
        public TaskCompletionSource<BackupList> Answer { get; private set; } = new();

        public static BackupList ListOf(string name) => new("s3://bucket", [new ListedBackup(name, DateTimeOffset.UnixEpoch, 1000)]);

        public void Hold(string name) => (Answer = new()).SetResult(ListOf(name));

        public ValueTask<BackupList> ListAsync(CallContext context) => new(Answer.Task.WaitAsync(context.Cancellation));

        public ValueTask<BackupComparison> CompareAsync(BackupQuery query, CallContext context) => throw new EtcdException(StatusCode.NotFound, "pruned");

        public ValueTask<BackupComparison> CompareUploadAsync(BackupQuery query, Stream upload, CallContext context) =>
            new(new BackupComparison(9, 1, IsVerified: true, []));
    }
}
