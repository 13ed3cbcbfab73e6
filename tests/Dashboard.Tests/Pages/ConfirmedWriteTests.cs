using AngleSharp.Dom;
using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Forms;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Leases;
using WebEtcd.Dashboard.Pages.Transaction;
using WebEtcd.Dashboard.Pages.Users;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages;

/// <summary>A write does what its dialog or dry run has shown, or asks again.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class ConfirmedWriteTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["app/vault/"u8.ToArray()] });

    private string Content => string.Join('|', _context.Store.All().Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}"));

    [Fact]
    public async Task A_restore_deletes_no_masked_key()
    {
        _context.Store.Put("app/vault/old", "only");
        _context.Store.Put("app/vault/new", "only");
        _context.Store.Delete("app/vault/old");
        _context.Store.Put("app/added", "x");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/restore?prefix=app/&asof=2");
        await ClickAsync(page, "Restore 1 key");
        page.WaitForAssertion(() => Assert.Equal("app/vault/new=only", Content));
    }

    [Fact]
    public async Task A_renamed_folder_keeps_a_double_slash()
    {
        _context.Store.Put("old//db/host", "h");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=old/&to=new/&rename=1");
        await ClickAsync(page, "Rename 1 key");
        page.WaitForAssertion(() => Assert.Equal("new//db/host=h", Content));
    }

    [Theory]
    [InlineData(9, "Import 3 keys")]
    [InlineData(10, "m is larger than the 10 bytes")]
    public async Task The_dry_run_of_an_import_names_a_value_that_is_too_large(int length, string expected)
    {
        _context.RunLog.Limits = _context.RunLog.Limits with { WrittenBytes = 10 };
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        await page.FindAll(".empty button").Single(button => button.TextContent.Contains("Import", StringComparison.Ordinal)).ClickAsync();
        page.FindComponent<InputFile>().UploadFiles(InputFileContent.CreateFromText($$"""{"a":"1","m":"{{new string('x', length)}}","z":"2"}""", "keys.json"));
        WaitFor(page, ".bulk", expected);
    }

    [Fact]
    public async Task A_copy_whose_longer_name_makes_it_too_large_writes_nothing()
    {
        _context.RunLog.Limits = _context.RunLog.Limits with { WrittenBytes = 10 };
        _context.Store.Put("a/1", "1");
        _context.Store.Put("a/2", "1234567");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=a/&to=bb/");
        await ClickAsync(page, "Copy 2 keys");
        WaitFor(page, ".bulk", "bb/2 is larger than the 10 bytes");
        Assert.Equal("a/1=1|a/2=1234567", Content);
    }

    [Fact]
    public async Task A_repeated_dry_run_keeps_the_removed_ticks_and_the_note_of_an_incomplete_run()
    {
        Array.ForEach(["a/1", "a/2", "a/3"], key => _context.Store.Put(key, "v"));
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=a/&to=b/");
        await page.WaitForElement(".differences tbody input[type=checkbox]").ChangeAsync(false);
        await page.Find(".bulk input[name=note]").ChangeAsync("why");
        _context.Store.Put("a/2", "changed");
        await ClickAsync(page, "Copy 2 keys");
        await ClickAsync(page, "Repeat dry run");
        page.WaitForAssertion(() => Assert.Equal("why", page.Find(".bulk input[name=note]").GetAttribute("value")));
        await ClickAsync(page, "Copy 1 key");
        await ClickAsync(page, "Repeat dry run");
        Assert.EndsWith("|b/2=changed|b/3=v", Content, StringComparison.Ordinal);
        Assert.DoesNotContain("b/1", Content, StringComparison.Ordinal);
        page.WaitForAssertion(() => Assert.Equal("", page.Find(".bulk input[name=note]").GetAttribute("value")));
    }

    [Fact]
    public async Task A_release_asks_again_when_the_holder_has_changed()
    {
        IRenderedComponent<LeasesPage> page = await OpenReleaseAsync();
        _context.Store.Delete("job/aa");
        await ConfirmAsync(page, "aa");
        WaitFor(page, "dialog", "The holder has changed.");
        Assert.Equal([0xaa, 0xbb], _context.Leases.SecondsLeft.Keys);
        await ConfirmAsync(page, "bb");
        page.WaitForAssertion(() => Assert.Equal([0xaa], _context.Leases.SecondsLeft.Keys));
    }

    [Fact]
    public async Task A_release_revokes_nothing_when_the_lock_has_become_free()
    {
        IRenderedComponent<LeasesPage> page = await OpenReleaseAsync();
        _context.Store.Delete("job/aa");
        _context.Store.Delete("job/bb");
        await ConfirmAsync(page, "aa");
        WaitFor(page, ".result", "Nothing was revoked.");
        Assert.Empty(page.FindAll("dialog"));
        Assert.Equal([0xaa, 0xbb], _context.Leases.SecondsLeft.Keys);
    }

    [Fact]
    public async Task A_release_asks_again_when_the_lease_has_another_key()
    {
        IRenderedComponent<LeasesPage> page = await OpenReleaseAsync();
        _context.Store.Put("svc/a", "up", 0xaa);
        await ConfirmAsync(page, "aa");
        WaitFor(page, "dialog", "svc/a");
        Assert.True(page.Find("dialog button[type=submit]").HasAttribute("disabled"));
        Assert.Contains(0xaa, _context.Leases.SecondsLeft.Keys);
    }

    [Fact]
    public async Task A_release_does_not_ask_again_after_a_renewal_a_new_value_or_a_new_waiter()
    {
        IRenderedComponent<LeasesPage> page = await OpenReleaseAsync();
        (_context.Leases.SecondsLeft[0xaa], _context.Leases.SecondsLeft[0xcc]) = (59, 60);
        _context.Store.Put("job/aa", "other", 0xaa);
        _context.Store.Put("job/cc", "", 0xcc);
        await ConfirmAsync(page, "aa");
        page.WaitForAssertion(() => Assert.Equal([0xbb, 0xcc], _context.Leases.SecondsLeft.Keys));
    }

    [Fact]
    public async Task A_revocation_asks_again_when_a_key_beyond_the_listed_ones_was_exchanged()
    {
        _context.Leases.SecondsLeft[0xaa] = 60;
        for (int i = 0; i <= LeaseRow.MaxKeys; i++)
        {
            _context.Store.Put($"k{i:d3}", "v", 0xaa);
        }

        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        await page.Find("button[aria-label='Revoke lease aa']").ClickAsync();
        _context.Store.Delete($"k{LeaseRow.MaxKeys}");
        _context.Store.Put("z", "v", 0xaa);
        await ClickAsync(page, "Revoke lease");
        WaitFor(page, "dialog", "The keys of this lease have changed.");
        Assert.Single(_context.Leases.SecondsLeft);
        await ClickAsync(page, "Revoke lease");
        page.WaitForAssertion(() => Assert.Empty(_context.Leases.SecondsLeft));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Cancel_during_the_second_read_revokes_nothing(bool isLock)
    {
        IRenderedComponent<LeasesPage> page = await OpenReleaseAsync();
        if (!isLock)
        {
            page = _context.Open<LeasesPage>("/ui/leases");
            await page.Find("button[aria-label='Revoke lease aa']").ClickAsync();
        }

        TaskCompletionSource answer = new();
        _context.Leases.BeforeKeys = () => answer.Task;
        Task confirmed = isLock ? ConfirmAsync(page, "aa") : ClickAsync(page, "Revoke lease");
        page.WaitForState(() => page.FindAll("dialog .button--danger[disabled]").Count == 1);
        await ClickAsync(page, "Cancel");
        answer.SetResult();
        await confirmed;
        Assert.Contains(0xaa, _context.Leases.SecondsLeft.Keys);
    }

    [Fact]
    public async Task A_key_that_is_too_large_to_write_can_still_be_deleted()
    {
        _context.RunLog.Limits = _context.RunLog.Limits with { WrittenBytes = 10 };
        _context.Store.Put("a/a-name-above-the-limit", "v");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=a/");
        await ClickAsync(page, "Delete…");
        await ClickAsync(page, "Delete 1 key");
        page.WaitForAssertion(() => Assert.Empty(Content));
    }

    [Fact]
    public async Task Turning_authentication_on_names_each_token_that_ends_and_keeps_the_roles()
    {
        _context.Access.AddUser("root", false, "ops", "root");
        AddToken("root", "deploy");
        AddToken("ann", "laptop");
        IRenderedComponent<UsersPage> page = _context.Open<UsersPage>("/ui/users");
        await ClickAsync(page, "Turn authentication on…");
        Assert.Equal(["deploy"], page.FindAll("dialog li").Select(token => token.TextContent));

        AddToken("root", "later");
        await EnableAsync(page);
        Assert.Equal(["deploy", "later"], page.FindAll("dialog li").Select(token => token.TextContent));
        Assert.False(_context.Access.IsEnabled);
        Assert.Empty(_context.JSInterop.Invocations["webetcd.openLogin"]);

        await EnableAsync(page);
        Assert.True(_context.Access.IsEnabled);
        Assert.Equal(["root", "ops"], _context.Access.Users["root"].Roles);
    }

    [Fact]
    public async Task Turning_authentication_on_asks_for_a_password_if_root_has_lost_its_own_meanwhile()
    {
        _context.Access.AddUser("root", true, "root");
        AddToken("root", "deploy");
        IRenderedComponent<UsersPage> page = _context.Open<UsersPage>("/ui/users");
        await ClickAsync(page, "Turn authentication on…");
        Assert.Empty(page.FindAll("dialog li"));
        _context.Access.Users.Clear();
        await page.Find("dialog form").SubmitAsync();
        page.Find("dialog input[name=password]");
        Assert.False(_context.Access.IsEnabled);
    }

    [Fact]
    public async Task Lines_that_have_written_run_again_only_after_a_question()
    {
        IRenderedComponent<TxnPage> page = _context.Open<TxnPage>("/ui/txn?if=create%20=%20k%200&then=put%20k%20v&else=get%20k");
        await page.Find("form").SubmitAsync();
        await page.Find("form").SubmitAsync();
        await ClickAsync(page, "Cancel");
        WaitFor(page, ".txn-result", "Then ran");

        await page.Find("input[name=operand]").InputAsync("soon");
        await page.Find("input[name=operand]").ChangeAsync("soon");
        await page.Find("form").SubmitAsync();
        Assert.Empty(page.FindAll(".txn-result, dialog"));
    }

    [Fact]
    public async Task Lines_that_have_only_read_run_again_at_once()
    {
        IRenderedComponent<TxnPage> page = _context.Open<TxnPage>("/ui/txn?then=get%20k");
        await page.Find("form").SubmitAsync();
        await page.Find("form").SubmitAsync();
        page.Find("[data-result='2']");
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static void WaitFor<T>(IRenderedComponent<T> page, string selector, string text)
        where T : IComponent => page.WaitForAssertion(() => Assert.Contains(text, page.Find(selector).TextContent, StringComparison.Ordinal));

    private static Task ClickAsync<T>(IRenderedComponent<T> page, string text)
        where T : IComponent
    {
        page.WaitForAssertion(() => Button());
        return page.InvokeAsync(() => Button().ClickAsync());

        IElement Button() => Assert.Single(page.FindAll("button"), button => button.TextContent == text);
    }

    private static async Task ConfirmAsync(IRenderedComponent<LeasesPage> page, string word)
    {
        await page.Find("dialog input[name=confirm]").InputAsync(word);
        await page.InvokeAsync(() => page.Find("dialog form").SubmitAsync());
    }

    private static async Task EnableAsync(IRenderedComponent<UsersPage> page)
    {
        await page.Find("dialog input[name=password]").InputAsync("p");
        await page.Find("dialog input[name=repeat]").InputAsync("p");
        await page.Find("dialog form").SubmitAsync();
    }

    private void AddToken(string user, string name) =>
        _context.Credentials.Tokens.Add(new NamedToken(name, user, name, default, IsReadOnly: false, DateTimeOffset.UnixEpoch, null));

    private async Task<IRenderedComponent<LeasesPage>> OpenReleaseAsync()
    {
        foreach (long lease in (long[])[0xaa, 0xbb])
        {
            _context.Leases.SecondsLeft[lease] = 30;
            _context.Store.Put($"job/{lease:x}", "", lease);
        }

        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases?show=locks");
        await page.Find("button[aria-label='Release job']").ClickAsync();
        return page;
    }
}
