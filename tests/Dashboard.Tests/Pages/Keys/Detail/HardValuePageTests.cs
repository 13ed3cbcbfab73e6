using System.Text;
using Bunit;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Keys.Detail;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

public sealed class HardValuePageTests
{
    [Theory]
    [InlineData("repeating", ValueFormat.Kubernetes)]
    [InlineData("deep", ValueFormat.Kubernetes)]
    [InlineData("deep", ValueFormat.Text)]
    public async Task The_viewer_asks_before_it_shows_a_secret_plainly(string name, ValueFormat format)
    {
        await using DashboardContext context = new();
        IRenderedComponent<ValueView> view = context.Render<ValueView>(
            parameters => parameters.Add(p => p.Value, HardValues.Secrets[name](1)).Add(p => p.Format, format));
        Assert.Contains(format == ValueFormat.Text ? "Its values are hidden." : "hidden because it is a Secret", view.Markup);
        Assert.DoesNotContain(HardValues.SecretInBase64, view.Markup);
        await view.Find(".notice button").ClickAsync();
        Assert.Contains(HardValues.SecretInBase64, view.Find("pre").TextContent);
    }

    [Fact]
    public async Task A_viewer_that_waits_says_so_and_then_shows_its_newest_value()
    {
        await using DashboardContext context = new();
        TaskCompletionSource<bool> released = new();
        Ledger ledger = context.Services.GetRequiredService<Ledger>();
        ledger.Memory.Resize(Ceilings.MinLimitBytes, Ceilings.HeapOf(Ceilings.MinLimitBytes));
        _ = ledger.Threads.RunOnValueThreadAsync(() => released.Task.Result, CancellationToken.None);
        IRenderedComponent<ValueView> view;
        try
        {
            view = context.Render<ValueView>(
                parameters => parameters.Add(p => p.Value, HardValues.Ordinary["flags"](1)).Add(p => p.Format, ValueFormat.Json).Add(p => p.Revision, 1));
            view.Render(parameters => parameters.Add(p => p.Value, HardValues.Ordinary["flags"](2)).Add(p => p.Revision, 2));
            Assert.StartsWith("Waiting for this member", view.Find("[role=status]").TextContent);
        }
        finally
        {
            released.SetResult(true);
        }

        await view.WaitForAssertionAsync(() => Assert.Contains("\"needle\": 2", view.Find("pre").TextContent), Patience.Long);
    }

    [Theory]
    [InlineData("nested-envelopes", true)]
    [InlineData("repeated-name", false)]
    [InlineData("deep-small-json", false)]
    public void An_object_beyond_the_budget_stays_read_only_and_a_damaged_one_can_be_repaired(string name, bool isManaged) =>
        Assert.Equal(isManaged, ValueInfo.Of(new KeyValue { Value = ByteString.CopyFrom(HardValues.Crafted[name](1)) }).IsManaged);

    [Theory]
    [InlineData("a", 0, true)]
    [InlineData("a", 1, false)]
    [InlineData("é", 0, true)]
    [InlineData("é", 1, false)]
    public void The_editor_indents_only_within_its_limit(string letter, int excess, bool isIndented)
    {
        // Two brackets, two quotes, two line breaks and two spaces.
        string content = HardValues.Repeat(letter, (ValueDraft.MaxTextBytes - 8) / Encoding.UTF8.GetByteCount(letter)) + new string('a', excess);
        byte[] value = Encoding.UTF8.GetBytes($"[\"{content}\"]");
        var draft = ValueDraft.Of(value);
        Assert.Equal(isIndented, draft.Text.Contains('\n'));
        Assert.True(value.AsSpan().SequenceEqual(draft.ToBytes()));
    }
}
