// The page on which the shopkeeper sets the price of the first product.
export const page = `<!doctype html>
<title>Shop</title>
<p>Price: <output></output></p>
<form><label>New price <input name="price" type="number"></label> <button>Save</button></form>
<script type="module">
  const show = async () => {
    const { price } = await (await fetch('/products/1')).json()
    document.querySelector('output').textContent = price ?? 'none'
  }
  document.forms[0].onsubmit = async (event) => {
    event.preventDefault()
    const body = JSON.stringify({ price: event.target.price.valueAsNumber })
    await fetch('/products/1', { method: 'PUT', headers: { 'content-type': 'application/json' }, body })
    await show()
  }
  await show()
</script>`
