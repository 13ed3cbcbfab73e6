using Bunit;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages.Users.Sharing;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Dashboard.Tests.Pages.Users;

public sealed class ShareTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    public ShareTests()
    {
        _context.Access.AddUser("root", true, "root");
        _context.Access.AddRole("root");
        _context.Access.AddUser("ann", true);
        _context.Access.IsEnabled = true;
    }

    [Fact]
    public void A_known_user_gets_read_access_to_exactly_the_folder()
    {
        IRenderedComponent<ShareDialog> dialog = Open("/config/prod/");
        Assert.Contains("cannot change anything", dialog.Find(".sharing__words").TextContent, StringComparison.Ordinal);
        Button(dialog, "ann").Click();
        dialog.Find("form").Submit();
        dialog.WaitForAssertion(() => Assert.Contains("ann can now read /config/prod/.", dialog.Find(".sharing__done").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Permission given = Assert.Single(_context.Access.Roles[Assert.Single(_context.Access.Users["ann"].Roles)].Permissions);
        Assert.Equal((Permission.Types.Type.Read, "/config/prod/", "/config/prod0"), (given.PermType, given.Key.ToStringUtf8(), given.RangeEnd.ToStringUtf8()));
        Assert.Empty(_context.Auth.Passwords);
    }

    [Theory]
    [InlineData(Permission.Types.Type.Readwrite, "shop/", "shop0", true)]
    [InlineData(Permission.Types.Type.Write, "shop/price", "", true)]
    [InlineData(Permission.Types.Type.Read, "shop/", "shop0", false)]
    [InlineData(Permission.Types.Type.Readwrite, "other/", "other0", false)]
    public void Read_access_is_not_called_read_only_if_another_role_writes(Permission.Types.Type type, string key, string end, bool writes)
    {
        _context.Access.AddRole("dev", new Permission { PermType = type, Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end) });
        _context.Access.AddUser("bob", hasPassword: writes, "dev");
        IRenderedComponent<ShareDialog> dialog = Open("shop/");
        dialog.Find("input[name=share-person]").Input("bob");
        Assert.Equal(!writes, dialog.Find(".sharing__words").TextContent.Contains("cannot change anything", StringComparison.Ordinal));
        dialog.Find("form").Submit();
        string done = dialog.WaitForElement(".sharing__done").TextContent;
        Assert.Equal(writes, done.Contains("bob can still change keys there, by the role dev.", StringComparison.Ordinal));
        Assert.Equal(!writes, done.Contains("bob has no password", StringComparison.Ordinal));
    }

    [Fact]
    public void The_open_dialog_follows_the_roles_of_other_users()
    {
        SteppingTime time = new();
        _context.Services.AddSingleton<TimeProvider>(time);
        IRenderedComponent<ShareDialog> dialog = Open("shop/");
        Assert.DoesNotContain("ann", dialog.Find(".sharing__now").TextContent, StringComparison.Ordinal);

        _context.Access.AddRole("dev", new Permission { Key = ByteString.CopyFromUtf8("shop/"), RangeEnd = ByteString.CopyFromUtf8("shop0") });
        _context.Access.AddUser("ann", true, "dev");
        time.Step(TimeSpan.FromSeconds(6));

        dialog.WaitForAssertion(
            () => Assert.Contains("ann can read, by the role dev", dialog.Find(".sharing__now").TextContent, StringComparison.Ordinal),
            DashboardContext.Patience);
    }

    [Fact]
    public void A_new_person_gets_a_password_that_is_shown_once()
    {
        IRenderedComponent<ShareDialog> dialog = Open(null);
        dialog.Find("input[name=share-folder]").Input("/config/prod");
        dialog.Find("input[name=share-person]").Input("ben");
        Assert.Contains("ben is new and gets a password.", dialog.Find(".sharing__words").TextContent, StringComparison.Ordinal);
        Button(dialog, "can read and change").Click();
        dialog.Find("form").Submit();
        dialog.WaitForAssertion(() => Assert.Contains("ben can now read and change /config/prod/.", dialog.Find(".sharing__done").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        string password = _context.Auth.Passwords["ben"];
        Assert.True(password.Length > 20);
        Assert.Contains(password, dialog.Markup, StringComparison.Ordinal);
        Button(dialog, "Share with someone else").Click();
        Assert.DoesNotContain(password, dialog.Markup, StringComparison.Ordinal);
        Assert.Equal(Permission.Types.Type.Readwrite, Assert.Single(_context.Access.Roles["write:/config/prod/"].Permissions).PermType);
    }

    [Fact]
    public void It_shows_who_has_access_and_takes_back_only_what_was_shared()
    {
        _context.Access.AddRole("read:/app/", Grant("/app/", "/app0"));
        _context.Access.AddRole("ops", Grant("/app/db/", "/app/db0"), Grant("/etc/", "/etc0"));
        _context.Access.AddRole("other", Grant("/application/", "/application0"));
        _context.Access.AddUser("ann", true, "read:/app/", "other");
        _context.Access.AddUser("carl", true, "ops");
        _context.Access.AddUser("dora", true, "other");
        IRenderedComponent<ShareDialog> dialog = Open("/app/");
        Assert.Equal(["ann can read", "carl can read some keys, by the role ops", "root can do everything"], dialog.FindAll(".grants__item > span").Select(Text));
        dialog.Find("button[aria-label='Revoke access to /app/ from ann']").Click();
        dialog.WaitForAssertion(() => Assert.Equal(["other"], _context.Access.Users["ann"].Roles), DashboardContext.Patience);
        Assert.DoesNotContain("read:/app/", _context.Access.Roles.Keys);
        Assert.DoesNotContain(dialog.FindAll(".grants__item"), item => Text(item).StartsWith("ann", StringComparison.Ordinal));
    }

    [Fact]
    public async Task More_or_less_access_replaces_what_was_shared_before()
    {
        FolderSharing sharing = new(_context.Auth, _context.Access);
        SharedFolder folder = SharedFolder.Parse("/app", out _)!;
        foreach ((bool mayWrite, string role) in new[] { (true, "write:/app/"), (false, "read:/app/"), (false, "read:/app/") })
        {
            Assert.True(await sharing.ShareAsync(folder, "ann", mayWrite, new()));
            Assert.Equal([role], _context.Access.Users["ann"].Roles);
        }

        Assert.Equal(["read:/app/", "root"], _context.Access.Roles.Keys);
    }

    [Fact]
    public async Task A_role_that_was_changed_by_hand_is_not_used()
    {
        _context.Access.AddRole("read:/app/", Grant("/app/", "/app0"), Grant("/secret/", "/secret0"));
        Assert.True(await new FolderSharing(_context.Auth, _context.Access).ShareAsync(SharedFolder.Parse("/app/", out _)!, "ann", false, new()));
        Assert.Equal(["read:/app/#2"], _context.Access.Users["ann"].Roles);
    }

    [Theory]
    [InlineData("", "ann", "Enter a folder, such as /config/prod/.")]
    [InlineData("/app/", " ", "Enter the name of a person.")]
    [InlineData("/app/", "root", "root can do everything already.")]
    public void Missing_input_is_explained(string folder, string person, string words)
    {
        IRenderedComponent<ShareDialog> dialog = Open(null);
        dialog.Find("input[name=share-folder]").Input(folder);
        dialog.Find("input[name=share-person]").Input(person);
        dialog.Find("form").Submit();
        Assert.Equal(words, dialog.Find("[role=alert]").TextContent);
    }

    [Fact]
    public void Without_authentication_it_says_what_that_means()
    {
        _context.Access.IsEnabled = false;
        IRenderedComponent<ShareDialog> dialog = Open("/app/");
        Assert.Contains("Anyone who can reach this cluster can read and change every folder.", dialog.Find(".sharing__off").TextContent, StringComparison.Ordinal);
        Assert.Equal("ui/users", dialog.Find(".sharing__off a").GetAttribute("href"));
    }

    [Fact]
    public void Others_than_root_cannot_share()
    {
        _context.Access.Caller = "ann";
        IRenderedComponent<ShareDialog> dialog = Open("/app/");
        Assert.Empty(dialog.FindAll("form"));
        Assert.Contains("Only users with the root role can share folders.", dialog.Markup, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static Permission Grant(string key, string end) => new() { PermType = Permission.Types.Type.Read, Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end) };

    private static string Text(AngleSharp.Dom.IElement element) => string.Join(' ', element.TextContent.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    private static AngleSharp.Dom.IElement Button(IRenderedComponent<ShareDialog> dialog, string text) => dialog.FindAll("button").Single(button => button.TextContent == text);

    private IRenderedComponent<ShareDialog> Open(string? folder) => _context.Render<ShareDialog>(parameters => parameters.Add(dialog => dialog.Folder, folder));
}
