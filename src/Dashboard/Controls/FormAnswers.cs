namespace WebEtcd.Dashboard.Controls;

/// <summary>
/// Counts the submits that a form has handled, whatever their outcome. A form that writes renders the count as <c>data-answers</c>.
/// The browser does not submit it again until the count has changed (waiting.js).
/// </summary>
internal sealed class FormAnswers
{
    public int Count { get; private set; }

    public async Task HandleAsync(Func<Task> submit)
    {
        try
        {
            await submit();
        }
        finally
        {
            Count++;
        }
    }
}
