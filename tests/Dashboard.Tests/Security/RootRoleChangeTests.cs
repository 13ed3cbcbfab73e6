using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Pages.Settings;
using WebEtcd.Dashboard.Pages.Storage;
using WebEtcd.Dashboard.Pages.Traces;
using WebEtcd.Dashboard.Security;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Security;

/// <summary>An open page shows what only root sees for as long as its user has the role.</summary>
public sealed class RootRoleChangeTests : IAsyncDisposable
{
    private const string Location = "s3://bucket/folder";

    private readonly DashboardContext _context = new();
    private readonly FakeCallers _callers = new() { AnybodyIs = "alice" };

    public RootRoleChangeTests()
    {
        Backups backups = new();
        _context.Services.AddSingleton<ICallerService>(_callers).AddSingleton<IBackupSchedule>(backups).AddSingleton<IBackupReadService>(backups);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public Task Storage_names_the_backup_location() => AssertFollowsAsync<StoragePage>("/ui/storage", Location);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public Task Restore_lists_the_backups() => AssertFollowsAsync<KeysPage>("/ui/restore?backup=1", Location);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public Task Keys_offers_to_share() => AssertFollowsAsync<KeysPage>("/ui/keys", "Share…");

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public Task Settings_lists_the_flags()
    {
        _context.Settings.Refusal = EtcdErrors.PermissionDenied;
        return AssertFollowsAsync<SettingsPage>("/ui/settings", "listen-client-urls");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public Task Trace_has_its_form() => AssertFollowsAsync<TracePage>("/ui/trace", "trace-key");

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public Task A_finding_names_its_keys()
    {
        Finding finding = new(FindingLevel.Warning, FindingCodes.BrowserNames, "", "", "") { Names = "secret/" };
        return AssertFollowsAsync(() => _context.Render<FindingNames>(names => names.Add(component => component.Finding, finding)), "secret/");
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private Task AssertFollowsAsync<TPage>(string address, string forRoot)
        where TPage : IComponent => AssertFollowsAsync(() => _context.Open<TPage>(address), forRoot);

    private async Task AssertFollowsAsync<TPage>(Func<IRenderedComponent<TPage>> open, string forRoot)
        where TPage : IComponent
    {
        _callers.AllAreRoot = false;
        IRenderedComponent<TPage> page = open();
        Assert.DoesNotContain(forRoot, page.Markup, StringComparison.Ordinal);
        foreach (bool isRoot in new[] { true, false })
        {
            // The menu reads the rights in this way.
            _callers.AllAreRoot = isRoot;
            _context.Settings.Refusal = isRoot ? null : EtcdErrors.PermissionDenied;
            await page.InvokeAsync(() => _context.Services.GetRequiredService<PageUser>().Rights = PageRights.All with { IsRoot = isRoot });
            page.WaitForAssertion(() => Assert.Equal(isRoot, page.Markup.Contains(forRoot, StringComparison.Ordinal)));
        }
    }

    private sealed class Backups : IBackupSchedule, IBackupReadService
    {
        public BackupState? State => new(Location, AreEncrypted: false, DateTimeOffset.UnixEpoch, 1000, Problem: null, DateTimeOffset.UnixEpoch);

        public ValueTask<BackupList> ListAsync(CallContext context) => new(new BackupList(Location, []));

        public ValueTask<BackupComparison> CompareAsync(BackupQuery query, CallContext context) => throw new NotSupportedException();

        public ValueTask<BackupComparison> CompareUploadAsync(BackupQuery query, Stream upload, CallContext context) => throw new NotSupportedException();
    }
}
