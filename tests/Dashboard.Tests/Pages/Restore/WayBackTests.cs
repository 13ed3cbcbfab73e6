using System.Text;
using Bunit;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Browse;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Restore;

/// <summary>What pages say about the history, and the restore from a backup.</summary>
public sealed class WayBackTests
{
    private static readonly StoreView Default = new() { MinRetention = TimeSpan.FromHours(1), KeepsSmallHistory = true };

    [Fact]
    public void Pages_promise_only_what_every_member_keeps()
    {
        StoreView day = new() { MinRetention = TimeSpan.FromDays(1) };
        Assert.EndsWith("at least 1 h, and for as long as the history is small.", Text([Default]), StringComparison.Ordinal);
        Assert.EndsWith("at least 1 h.", Text([Default, Default with { KeepsSmallHistory = false }]), StringComparison.Ordinal);
        Assert.EndsWith("at least 1 d.", Text([day]), StringComparison.Ordinal);
        Assert.EndsWith("at least 1 h.", Text([day, Default]), StringComparison.Ordinal);
        Assert.EndsWith("until the history is compacted.", Text([Default, new StoreView()]), StringComparison.Ordinal);
        Assert.EndsWith("the next 500 revisions.", Text([new StoreView { RetainedRevisions = 500 }]), StringComparison.Ordinal);
        Assert.EndsWith("it now reaches back 7 min.", Text([Default], TimeSpan.FromMinutes(7)), StringComparison.Ordinal);
        Assert.Contains("the source", RetentionText.OfUndo([Default], null, isCopy: true), StringComparison.Ordinal);

        static string Text(StoreView[] stores, TimeSpan? age = null) => RetentionText.OfUndo(stores, age, isCopy: false);
    }

    [Fact]
    public async Task An_empty_folder_names_its_last_deletion_and_leads_to_the_revision_before_it()
    {
        await using DashboardContext context = new();
        context.Store.Put("/other", "1");
        context.Store.Put("/prod/old", "1");
        context.Store.Put("/prod/a", "1");
        context.Store.Delete("/prod/old");
        context.Store.Delete("/prod/a");

        // bob has deleted the first key, ann the last one.
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?prefix=/prod/");
        string? link = page.WaitForElement(".emptied__actions .button--primary", DashboardContext.Patience).GetAttribute("href");
        Assert.EndsWith("asof=5", link, StringComparison.Ordinal);
        Assert.Equal("ann", page.Find(".emptied .author__who").TextContent);
    }

    [Theory]
    [InlineData(25_000, false)]
    [InlineData(23_000, true)]
    public async Task A_deletion_is_too_large_only_by_the_limit_of_a_restore(int mostKeys, bool isTooLarge) =>
        Assert.Equal(isTooLarge, (await FolderDeletion.FindAsync(new LongDeletion(50, 500), [], mostKeys, CallContext.None))!.IsTooLarge);

    [Theory]
    [InlineData(true, "", "asof=5")]
    [InlineData(false, "clean-up", "asof=5")]
    [InlineData(false, "", "asof=4")]
    public async Task A_key_that_was_deleted_on_its_own_does_not_return_with_its_folder(bool isRun, string note, string linkEnd)
    {
        await using DashboardContext context = new();
        Array.ForEach(["/other", "/prod/old", "/prod/a"], key => context.Store.Put(key, "1"));
        context.Store.Delete("/prod/old");
        context.Store.Delete("/prod/a");
        (context.Store.Clients[5], context.Store.Clients[6]) = ("", isRun ? RunMark.Create(RunKind.Delete, 5).Word : "");
        context.Store.Notes[6] = note;
        string? link = context.Open<KeysPage>("/ui/keys?prefix=/prod/").WaitForElement(".emptied__actions .button--primary").GetAttribute("href");
        Assert.EndsWith(linkEnd, link, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(10_000, 1, "asof=2")]
    [InlineData(1, 25_000, "asof=2")]
    [InlineData(2000, 500, null)]
    public async Task An_empty_folder_never_leads_into_the_middle_of_a_deletion(int transactions, int keysOfEach, string? linkEnd)
    {
        await using DashboardContext context = new();
        context.Services.AddSingleton<IChangeLogService>(new LongDeletion(transactions, keysOfEach));
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?prefix=/prod/");
        if (linkEnd is null)
        {
            page.WaitForAssertion(() => Assert.Contains("too many for one restore", page.Markup, StringComparison.Ordinal), DashboardContext.Patience);
            Assert.DoesNotContain("asof=", page.Find(".emptied__actions").InnerHtml, StringComparison.Ordinal);
            return;
        }

        string? link = page.WaitForElement(".emptied__actions .button--primary", DashboardContext.Patience).GetAttribute("href");
        Assert.EndsWith(linkEnd, link, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_dry_run_of_a_backup_hides_secrets_and_the_run_writes_them()
    {
        await using DashboardContext context = new();
        context.Services.AddSingleton<IBackupReadService>(new OneBackup());
        IRenderedComponent<KeysPage> page = OpenDryRun(context);
        Assert.Equal(["1 to create again", "1 left out: lease has ended"], page.FindAll(".bulk__fates button").Select(button => button.TextContent));
        Assert.DoesNotContain(OneBackup.Password, page.Markup, StringComparison.Ordinal);
        page.Find(".bulk__run button").Click();
        page.WaitForAssertion(() => Assert.Equal("Partly done: 1 key restored.", page.Find(".notice__title").TextContent));
        Assert.Equal(OneBackup.Password, Assert.Single(context.Store.All()).Value.ToStringUtf8());
    }

    [Fact]
    public async Task A_restricted_dashboard_passes_its_masks_on_and_writes_nothing()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { IsReadOnly = true, MaskedPrefixes = ["/masked/"u8.ToArray()] });
        OneBackup backups = new();
        context.Services.AddSingleton<IBackupReadService>(backups);
        IRenderedComponent<KeysPage> page = OpenDryRun(context);
        Assert.Equal("/masked/", Encoding.UTF8.GetString(Assert.Single(backups.Query!.HiddenValues)));
        Assert.Equal("/prod/", Encoding.UTF8.GetString(backups.Query.Prefix.Span));
        Assert.True(page.Find(".bulk__run button").HasAttribute("disabled"));
        Assert.True(page.Find("input[type=file]").HasAttribute("disabled"));
    }

    [Theory]
    [InlineData("snapshot.db", true)]
    [InlineData("n1-20300131T030000Z.db.enc", true)]
    [InlineData("A.DB.GZ", true)]
    [InlineData("db", false)]
    [InlineData("prod.db.json", false)]
    [InlineData("prod.db.zip", false)]
    public void An_import_tells_a_backup_from_an_export(string name, bool isBackup) => Assert.Equal(isBackup, KeyFiles.IsNameOfBackup(name));

    private static IRenderedComponent<KeysPage> OpenDryRun(DashboardContext context)
    {
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?prefix=/prod&backup=1");
        page.WaitForElement(".backups__choice", DashboardContext.Patience).Click();
        page.WaitForElement("tbody tr", DashboardContext.Patience);
        return page;
    }

    /// <summary>A put at revision 2, and then only deletions.</summary>
    private sealed class LongDeletion(int transactions, int keysOfEach) : IChangeLogService
    {
        private readonly RecordedChange[] _newestFirst =
        [
            .. Enumerable.Range(0, transactions * keysOfEach).Reverse()
                .Select(i => new RecordedChange(default, new ChangePlace(3 + (i / keysOfEach), i % keysOfEach), ChangeKind.Deleted, null)),
            new RecordedChange(default, new ChangePlace(2, 0), ChangeKind.Created, null),
        ];

        public ValueTask<ChangeListPage> ListAsync(ChangesQuery query, CallContext context)
        {
            RecordedChange[] page = [.. _newestFirst.Where(change => query.Before is not { } before || change.Place < before).Take(query.Limit)];
            ChangePlace? next = page[^1].Kind == ChangeKind.Deleted ? page[^1].Place : null;
            return ValueTask.FromResult(new ChangeListPage(page, next, 0, 2 + transactions));
        }

        public ValueTask<RevisionAtTime> RevisionAtAsync(DateTimeOffset time, CallContext context) => throw new NotSupportedException();

        long IChangeLogService.CompactRevision => throw new NotSupportedException();

        public ChangeOrigin? OriginOf(long revision) => null;
    }

    private sealed class OneBackup : IBackupReadService
    {
        public const string Password = "s3cr3t-prod";

        public BackupQuery? Query { get; private set; }

        public ValueTask<BackupList> ListAsync(CallContext context) =>
            ValueTask.FromResult(new BackupList("/backups", [new ListedBackup("n1.db", DateTimeOffset.UnixEpoch, 20_000)]));

        public ValueTask<BackupComparison> CompareAsync(BackupQuery query, CallContext context)
        {
            Query = query;
            KeyValue saved = new() { Key = ByteString.CopyFromUtf8("/prod/password"), Value = ByteString.CopyFromUtf8(Password) };
            BackupDifference[] differences =
            [
                new(saved.Key.ToByteArray(), RestoreAction.Create, 0, saved),
                new("/prod/worker"u8.ToArray(), RestoreAction.LeaseEnded, 0),
            ];
            return ValueTask.FromResult(new BackupComparison(9, 1, IsVerified: true, differences));
        }

        public ValueTask<BackupComparison> CompareUploadAsync(BackupQuery query, Stream upload, CallContext context) => CompareAsync(query, context);
    }
}
