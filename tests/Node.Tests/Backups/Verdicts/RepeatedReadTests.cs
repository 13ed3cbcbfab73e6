using WebEtcd.Node.Backups.Verdicts;

namespace WebEtcd.Node.Tests.Backups.Verdicts;

public sealed class RepeatedReadTests
{
    private const string Changed = "it has changed between two attempts";

    /// <param name="attempts">What each attempt reads. A letter is an item, "!" a transient error, and "?" another error.</param>
    /// <param name="expected">The delivered items, and the message of the error.</param>
    [Theory]
    [InlineData("abc", "abc")]
    [InlineData("! abc", "abc")]
    [InlineData("ab! abc", "abc")]
    [InlineData("ab! ab", "ab")]
    [InlineData("ab! a! abc", "abc")]
    [InlineData("a! ab! abc!", "abc!")]
    [InlineData("ab? abc", "ab?")]
    [InlineData("ab! axc", "ab" + Changed)]
    [InlineData("ab! xbc", "ab" + Changed)]
    [InlineData("ab! ax", "ab" + Changed)]
    [InlineData("ab! a", "ab" + Changed)]
    [InlineData("ab! ", "ab" + Changed)]
    public async Task The_caller_gets_each_item_once_and_only_from_one_content(string attempts, string expected)
    {
        Queue<string> contents = new(attempts.Split(' '));
        string delivered = "";

        Exception? error = await Record.ExceptionAsync(async () =>
        {
            await foreach (char item in RepeatedRead.ReadAsync(Read, BytesOf, thrown => thrown.Message == "!", TestContext.Current.CancellationToken))
            {
                delivered += item;
            }
        });

        Assert.Equal(expected, delivered + error?.Message);

        IAsyncEnumerable<char> Read() => contents.Dequeue().Select(item => char.IsLetter(item) ? item : throw new IOException($"{item}")).ToAsyncEnumerable();

        static ReadOnlyMemory<byte> BytesOf(char item) => new[] { (byte)item };
    }
}
