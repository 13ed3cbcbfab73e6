using Bunit;
using Microsoft.AspNetCore.Components.Forms;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.JSInterop;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Files;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Bulk;

/// <summary>Exports from one cluster and imports into another.</summary>
public sealed class BulkTransferTests : IAsyncDisposable
{
    private readonly DashboardContext _from = new();
    private readonly DashboardContext _to = new();

    public BulkTransferTests()
    {
        _from.Store.Put("/mail/limits", "5");
        _from.Store.Put("/mail/smtp/host", "mx");
        _from.Store.Put("/other", "stays");
    }

    private string Arrived => string.Join('|', _to.Store.All().Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}"));

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(KeyFileFormat.Json)]
    [InlineData(KeyFileFormat.Yaml)]
    [InlineData(KeyFileFormat.Env)]
    [InlineData(KeyFileFormat.Zip)]
    public void An_export_and_import_with_defaults_restores_the_same_keys(KeyFileFormat format)
    {
        (string name, byte[] file) = Export(format, isRelative: false);
        IRenderedComponent<KeysPage> page = _to.Open<KeysPage>("/ui/keys");
        page.FindAll(".empty button").Single(button => button.TextContent.Contains("Import", StringComparison.Ordinal)).Click();
        Import(page, name, file);
        Assert.Equal("/mail/limits=5|/mail/smtp/host=mx", Arrived);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void An_export_is_json_by_default_and_the_import_links_to_the_keys()
    {
        IRenderedComponent<KeysPage> page = _from.Open<KeysPage>("/ui/keys?prefix=/mail/");
        Choose(page, "Export as…");
        page.WaitForElement(".bulk__form").Submit();
        page.WaitForAssertion(() => Assert.Equal("Downloaded as mail.json.", page.Find(".bulk__form [role=status]").TextContent), DashboardContext.Patience);
        (string name, byte[] file) = Saved();
        page = _to.Open<KeysPage>("/ui/keys");
        page.FindAll(".empty button").Single(button => button.TextContent.Contains("Import", StringComparison.Ordinal)).Click();
        Import(page, name, file);
        Assert.Equal("/mail/limits=5|/mail/smtp/host=mx", Arrived);
        Assert.Equal("ui/keys?prefix=/mail/", page.Find(".bulk .notice a").GetAttribute("href"));
        page.Find(".bulk .notice a").Click();
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".bulk")), DashboardContext.Patience);
    }

    [Theory]
    [InlineData(KeyFileFormat.Json)]
    [InlineData(KeyFileFormat.Env)]
    public void A_file_is_imported_into_the_folder_that_it_came_from(KeyFileFormat format)
    {
        (string name, byte[] file) = Export(format, isRelative: false);
        _to.Store.Put("/mail/limits", "5");
        IRenderedComponent<KeysPage> page = _to.Open<KeysPage>("/ui/keys?prefix=/mail/");
        Choose(page, "Import…");
        Import(page, name, file);
        Assert.Equal("/mail/limits=5|/mail/smtp/host=mx", Arrived);
    }

    [Fact]
    public void A_file_can_be_imported_below_the_folder_that_it_came_from()
    {
        (string name, byte[] file) = Export(KeyFileFormat.Yaml, isRelative: false);
        _to.Store.Put("/mail/limits", "5");
        IRenderedComponent<KeysPage> page = _to.Open<KeysPage>("/ui/keys?prefix=/mail/");
        Choose(page, "Import…");
        Upload(page, name, file);
        page.WaitForElement("select[name=bulk-from]", DashboardContext.Patience).Change("1");
        page.WaitForAssertion(() => Assert.Equal("/mail/mail/limits", page.Find(".bulk__list td").TextContent), DashboardContext.Patience);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(KeyFileFormat.Json)]
    [InlineData(KeyFileFormat.Yaml)]
    [InlineData(KeyFileFormat.Env)]
    [InlineData(KeyFileFormat.Zip)]
    public void A_file_without_folder_names_can_be_imported_anywhere(KeyFileFormat format)
    {
        (string name, byte[] file) = Export(format, isRelative: true);
        _to.Store.Put("/post/limits", "5");
        IRenderedComponent<KeysPage> page = _to.Open<KeysPage>("/ui/keys?prefix=/post/");
        Choose(page, "Import…");
        Import(page, name, file);
        Assert.Equal("/post/limits=5|/post/smtp/host=mx", Arrived);
    }

    [Fact]
    public void The_export_of_one_folder_is_compared_with_another_folder()
    {
        (string name, byte[] file) = Export(KeyFileFormat.Json, isRelative: false);
        _to.Store.Put("/post/limits", "5");
        _to.Store.Put("/post/smtp/host", "other");
        IRenderedComponent<KeysPage> page = _to.Open<KeysPage>(new DiffAddress("/post/"u8.ToArray(), 0, 0, null) { Source = DiffSource.File }.Link);
        Upload(page, name, file);
        Assert.Equal(["1 to change", "1 unchanged"], page.FindAll(".bulk__fates button").Select(button => button.TextContent));
        string? chosen = page.Find("select[name=bulk-from]").GetAttribute("value");
        Assert.Equal("Replace /mail/ with /post/", page.Find($"select[name=bulk-from] option[value='{chosen}']").TextContent);
    }

    [Fact]
    public void An_export_without_memory_for_its_text_names_the_zip_format()
    {
        IRenderedComponent<KeysPage> page = _from.Open<KeysPage>("/ui/keys?prefix=/mail/");
        Choose(page, "Export as…");
        page.WaitForElement(".bulk__form", DashboardContext.Patience);
        MemoryBudget budget = _from.Services.GetRequiredService<MemoryBudget>();
        budget.Responses.Take(2 * budget.HeapBytes);
        page.Find(".bulk__form").Submit();
        Assert.Contains("zip format", page.WaitForElement(".bulk .notice", DashboardContext.Patience).TextContent, StringComparison.Ordinal);
        Assert.Empty(_from.JSInterop.Invocations["webetcdKeys.save"]);
    }

    public async ValueTask DisposeAsync()
    {
        await _from.DisposeAsync();
        await _to.DisposeAsync();
    }

    private (string Name, byte[] File) Export(KeyFileFormat format, bool isRelative)
    {
        IRenderedComponent<KeysPage> page = _from.Open<KeysPage>("/ui/keys?prefix=/mail/");
        Choose(page, "Export as…");
        page.WaitForAssertion(() => Assert.Equal("Download 2 keys", page.Find(".bulk__form .button").TextContent), DashboardContext.Patience);
        page.Find("select[name=bulk-format]").Change(format.ToString());
        page.Find("input[name=bulk-relative]").Change(isRelative);
        Assert.Equal(isRelative ? "limits" : "/mail/limits", page.Find(".bulk__list td").TextContent);
        page.Find(".bulk__form").Submit();
        page.WaitForAssertion(() => Assert.StartsWith("Downloaded as", page.Find(".bulk__form [role=status]").TextContent), DashboardContext.Patience);
        return Saved();
    }

    private (string Name, byte[] File) Saved()
    {
        IReadOnlyList<object?> saved = _from.JSInterop.Invocations["webetcdKeys.save"].Single().Arguments;
        return ((string)saved[0]!, ((MemoryStream)((DotNetStreamReference)saved[1]!).Stream).ToArray());
    }

    private static void Import(IRenderedComponent<KeysPage> page, string name, byte[] file)
    {
        Upload(page, name, file);
        page.Find(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Contains("imported.", page.Find(".bulk .notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    private static void Upload(IRenderedComponent<KeysPage> page, string name, byte[] file)
    {
        page.FindComponent<InputFile>().UploadFiles(InputFileContent.CreateFromBinary(file, name));
        page.WaitForElement(".bulk__run .button", DashboardContext.Patience);
    }

    private static void Choose(IRenderedComponent<KeysPage> page, string item) => page.FindAll(".menu__item").Single(one => one.TextContent == item).Click();
}
