using Bunit;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Transaction;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

/// <summary>Other work has the thread for large values. A page that blocked for it would never return from its render.</summary>
public sealed class WaitingEditorTests : IAsyncDisposable
{
    private const string Stored = "a: 1\nb: 2\n";

    private static readonly string LongYaml = string.Concat(Enumerable.Range(0, 10_000).Select(static i => $"name{i}: {i}\n"));

    private readonly DashboardContext _context = new();
    private readonly TaskCompletionSource<bool> _released = new();

    private string Value => _context.Store.All().Single().Value.ToStringUtf8();

    [Theory]
    [InlineData("", true)]
    [InlineData("broken: [", false)]
    public async Task Saving_waits_for_the_check_of_the_syntax(string end, bool isSaved)
    {
        IRenderedComponent<KeysPage> page = await TypeAsync(LongYaml + end);
        Task saving = page.Find(".panel form").SubmitAsync();
        Assert.StartsWith("Waiting for this member", page.Find(".editor__state").TextContent);
        Assert.Equal(Stored, Value);

        _released.SetResult(true);
        await saving;
        Assert.Equal(isSaved ? LongYaml : Stored, Value);
        Assert.Equal(!isSaved, page.Markup.Contains("This is no longer valid YAML."));
    }

    [Fact]
    public async Task Text_that_is_typed_while_saving_waits_is_not_saved()
    {
        IRenderedComponent<KeysPage> page = await TypeAsync(LongYaml);
        Task saving = page.Find(".panel form").SubmitAsync();
        await page.Find("textarea").ChangeAsync("a: 3");

        _released.SetResult(true);
        await saving;
        Assert.Equal(Stored, Value);
        await page.WaitForAssertionAsync(() => Assert.Equal("YAML", page.Find(".editor__state").TextContent), Patience.Long);
    }

    [Fact]
    public async Task The_result_of_a_transaction_waits_for_its_values()
    {
        KeyValue pair = new() { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(HardValues.Crafted["deep-resource"](1)) };
        TxnResponse response = new() { Responses = { new ResponseOp { ResponseRange = new() { Count = 1, Kvs = { pair } } } } };
        TakeTheValueThread();
        IRenderedComponent<TxnOutcome> outcome = _context.Render<TxnOutcome>(parameters => parameters.Add(p => p.Response, response));
        Assert.StartsWith("Waiting", outcome.Find(".txn-result__value").TextContent);

        _released.SetResult(true);
        await outcome.WaitForAssertionAsync(() => Assert.DoesNotContain("Waiting", outcome.Markup), Patience.Long);
    }

    [Theory]
    [InlineData(5000, true)]
    [InlineData(6000, false)]
    public void A_long_transaction_is_not_searched_for_secrets_to_make_its_link(int length, bool hasLink) =>
        Assert.Equal(hasLink, TxnAddress.Link(TxnDraft.Parse([], ["put password " + new string('x', length)], [])) is not null);

    public ValueTask DisposeAsync()
    {
        _released.TrySetResult(true);
        return _context.DisposeAsync();
    }

    private void TakeTheValueThread() =>
        _ = _context.Services.GetRequiredService<Ledger>().Threads.RunOnValueThreadAsync(() => _released.Task.Result, CancellationToken.None);

    private async Task<IRenderedComponent<KeysPage>> TypeAsync(string text)
    {
        _context.Store.Put("k", Stored);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=k");
        await page.WaitForAssertionAsync(() => page.Find("pre.value"), Patience.Long);
        await page.FindAll("button").Single(static button => button.TextContent == "Edit").ClickAsync();
        TakeTheValueThread();
        await page.Find("textarea").ChangeAsync(text);
        return page;
    }
}
