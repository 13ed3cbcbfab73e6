using WebEtcd.Node.Restores;
using WebEtcd.Storage.Bolt;

namespace WebEtcd.Node.Tests.Restores;

/// <summary>The same as etcdutl 3.5.30 prints for the same numbers.</summary>
public sealed class BackupStatusTextTests
{
    [Theory]
    [InlineData("simple", "cb10cea, 27, 32, 25 kB")]
    [InlineData("json", """{"hash":212929770,"revision":27,"totalKey":32,"totalSize":24576}""")]
    [InlineData("fields", "\"Hash\" : 212929770\n\"Revision\" : 27\n\"Keys\" : 32\n\"Size\" : 24576")]
    [InlineData("table", """
        ┌─────────┬──────────┬────────────┬────────────┐
        │  HASH   │ REVISION │ TOTAL KEYS │ TOTAL SIZE │
        ├─────────┼──────────┼────────────┼────────────┤
        │ cb10cea │       27 │         32 │      25 kB │
        └─────────┴──────────┴────────────┴────────────┘
        """)]
    public void Each_form_is_that_of_etcdutl(string form, string text) => Assert.Equal(text, BackupStatusText.Of(new BackupSummary(0xcb10cea, 27, 32, 24576), form));
}
