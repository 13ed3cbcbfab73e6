using Bunit;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Restore;

/// <summary>Clicks that the browser has sent before it disabled their buttons. The plan is always that of the backup that the page names.</summary>
public sealed class BackupChoiceTests : IAsyncDisposable
{
    private const string Monday = "monday.db";
    private const string Tuesday = "tuesday.db";

    private readonly DashboardContext _context = new();
    private readonly SlowBackups _backups = new();
    private readonly IRenderedComponent<KeysPage> _page;

    public BackupChoiceTests()
    {
        _context.Services.AddSingleton<IBackupReadService>(_backups);
        _page = _context.Open<KeysPage>("/ui/restore?prefix=app/&backup=1");
    }

    [Theory]
    [InlineData(Monday, Tuesday)]
    [InlineData(Tuesday, Monday)]
    public async Task The_second_choice_is_restored_whichever_dry_run_ends_first(string firstToEnd, string lastToEnd)
    {
        Task[] choices = [ChooseAsync(Monday), ChooseAsync(Tuesday)];
        await EndDryRunAsync(firstToEnd);
        await EndDryRunAsync(lastToEnd);
        await Task.WhenAll(choices);

        AssertNames(Tuesday);
        Assert.DoesNotContain("no checksum", _page.Markup, StringComparison.Ordinal);
        await RestoreAsync();
        Assert.Equal(Tuesday, Assert.Single(_context.Store.All()).Value.ToStringUtf8());
    }

    [Fact]
    public async Task A_choice_is_ignored_from_the_click_on_Restore_until_the_end_of_the_run()
    {
        await EndDryRunAsync(Monday);
        await EndDryRunAsync(Tuesday);
        await ChooseAsync(Monday);
        TaskCompletionSource start = new(), step = new(), hasStarted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _context.RunLog.BeforeList = () => start.Task;
        _context.Keys.BeforeStep = () =>
        {
            hasStarted.TrySetResult();
            return step.Task;
        };
        Task run = RestoreAsync();

        await ChooseAsync(Tuesday);
        AssertNames(Monday);
        start.SetResult();
        await hasStarted.Task.WaitAsync(DashboardContext.Patience, Xunit.TestContext.Current.CancellationToken);
        await ChooseAsync(Tuesday);
        AssertNames(Monday);
        step.SetResult();
        await run;
        Assert.Equal("1 key restored.", _page.Find(".bulk__result .notice__title").TextContent);
        Assert.Equal(Monday, Assert.Single(_context.Store.All()).Value.ToStringUtf8());

        await ChooseAsync(Tuesday);
        AssertNames(Tuesday);
    }

    [Fact]
    public async Task A_choice_is_taken_after_a_run_that_could_not_start()
    {
        await EndDryRunAsync(Monday);
        await EndDryRunAsync(Tuesday);
        await ChooseAsync(Monday);
        _context.RunLog.BeforeList = () => throw new EtcdException(EtcdErrors.PermissionDenied);
        await RestoreAsync();
        Assert.Empty(_context.Store.All());

        await ChooseAsync(Tuesday);
        AssertNames(Tuesday);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private Task ChooseAsync(string name) => _page.InvokeAsync(() =>
        _page.FindAll(".backups__choice").Single(button => button.TextContent.Contains(name, StringComparison.Ordinal)).ClickAsync(new()));

    private Task EndDryRunAsync(string name) => _page.InvokeAsync(_backups.Ends[name].SetResult);

    private Task RestoreAsync() => _page.InvokeAsync(() => _page.Find(".bulk__run button").ClickAsync(new()));

    private void AssertNames(string name) => _page.WaitForAssertion(() =>
    {
        Assert.Equal(name, _page.Find(".bulk__subject .mono").TextContent);
        Assert.Equal(name, _page.Find(".backups__choice[aria-pressed=true] .mono").TextContent);
    });

    /// <summary>Each backup has one key, whose value is the name of the backup. Only Tuesday's has a checksum.</summary>
    private sealed class SlowBackups : IBackupReadService
    {
        public Dictionary<string, TaskCompletionSource> Ends { get; } = new() { [Monday] = new(), [Tuesday] = new() };

        public ValueTask<BackupList> ListAsync(CallContext context) =>
            new(new BackupList("/backups", [.. Ends.Keys.Select(name => new ListedBackup(name, DateTimeOffset.UnixEpoch, 20_000))]));

        public async ValueTask<BackupComparison> CompareAsync(BackupQuery query, CallContext context)
        {
            await Ends[query.Name].Task;
            KeyValue saved = new() { Key = ByteString.CopyFromUtf8("app/conf"), Value = ByteString.CopyFromUtf8(query.Name) };
            return new BackupComparison(9, 1, IsVerified: query.Name == Tuesday, [new(saved.Key.ToByteArray(), RestoreAction.Create, 0, saved)]);
        }

        public ValueTask<BackupComparison> CompareUploadAsync(BackupQuery query, Stream upload, CallContext context) => throw new NotSupportedException();
    }
}
